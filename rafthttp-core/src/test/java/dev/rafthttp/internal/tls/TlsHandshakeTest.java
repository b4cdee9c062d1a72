package dev.rafthttp.internal.tls;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestCa.Issued;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.jsse.provider.BouncyCastleJsseProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests mutual TLS handshakes with files that etcd accepts. */
class TlsHandshakeTest {
    private static final String HOST = "127.0.0.1";
    private static final List<String> AUTHENTICATED = List.of("CN=member", "CN=member");

    private final TestCa ca = new TestCa("ca");

    @TempDir
    private Path directory;

    private PeerTls files;
    private Path caFile;

    @BeforeEach
    void issue() {
        files = ca.mutual(directory, "member", HOST);
        caFile = files.trustedCaFile().orElseThrow();
    }

    /** Connects two members with the same files, and returns the subjects of the server and the client. */
    private static List<String> handshake(PeerTls tls, String protocol) throws IOException {
        TlsMaterial material = TlsMaterial.load(tls);
        return handshake(material.newContext(), material.newContext(), protocol);
    }

    private static List<String> handshake(SSLContext ofServer, SSLContext ofClient, String protocol)
            throws IOException {
        SSLEngine server = ofServer.createSSLEngine();
        server.setUseClientMode(false);
        server.setNeedClientAuth(true);
        SSLEngine client = ofClient.createSSLEngine(HOST, 2380);
        SSLParameters parameters = client.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        client.setSSLParameters(parameters);
        client.setUseClientMode(true);
        client.setEnabledProtocols(new String[] {protocol});
        // Jetty disables the RSA key exchange.
        client.setEnabledCipherSuites(Stream.of(client.getEnabledCipherSuites())
                .filter(suite -> !suite.startsWith("TLS_RSA_"))
                .toArray(String[]::new));
        ByteBuffer toServer = ByteBuffer.allocate(1 << 20);
        ByteBuffer toClient = ByteBuffer.allocate(1 << 20);
        client.beginHandshake();
        server.beginHandshake();
        boolean hasProgressed = true;
        while (hasProgressed) {
            hasProgressed = step(client, toClient, toServer) || step(server, toServer, toClient);
        }
        return List.of(
                client.getSession().getPeerPrincipal().getName(),
                server.getSession().getPeerPrincipal().getName());
    }

    /** Performs the engine's next handshake step, and returns whether it could. */
    private static boolean step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        switch (engine.getHandshakeStatus()) {
            case NEED_TASK -> engine.getDelegatedTask().run();
            case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out);
            case NEED_UNWRAP -> {
                int consumed =
                        engine.unwrap(in.flip(), ByteBuffer.allocate(1 << 16)).bytesConsumed();
                in.compact();
                return consumed > 0;
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    private static String bundle(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "# CA " + i + "\n" + new TestCa(i + " Example Corporation".repeat(200)).pem())
                .collect(Collectors.joining());
    }

    private void use(TestCa issuer, String issuers) throws IOException {
        Issued issued = issuer.issue("member", HOST);
        Files.writeString(certFile(files), issued.certificatePem() + issuers);
        Files.writeString(keyFile(files), issued.keyPem());
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void shouldConnectWhenCaBundleIsLarge(String protocol) throws Exception {
        Files.writeString(caFile, bundle(100) + ca.pem() + ca.pem());

        assertThat(Files.size(caFile)).isGreaterThan(1 << 20);
        assertThat(handshake(files, protocol)).isEqualTo(AUTHENTICATED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void shouldDialWithClientCertificateWhenItIsSeparate(String protocol) throws Exception {
        assertThat(handshake(ca.mutualWithClientCertificate(directory, "member", HOST), protocol))
                .containsExactly("CN=member", "CN=member-client");
    }

    @ParameterizedTest
    @CsvSource({"TLSv1.2, EC, 256", "TLSv1.3, EC, 256", "TLSv1.3, EC, 384", "TLSv1.2, RSA, 2048", "TLSv1.3, RSA, 2048"})
    void shouldConnectWhenProviderIsBouncyCastle(String protocol, String algorithm, int bits) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(bits);
        ca.issue("member", generator.generateKeyPair(), HOST).write(certFile(files), keyFile(files));
        TlsMaterial material = TlsMaterial.load(files);
        Credential own = material.server().orElseThrow();
        SSLContext bouncyCastle =
                SSLContext.getInstance("TLS", new BouncyCastleJsseProvider(new BouncyCastleProvider()));
        bouncyCastle.init(new KeyManager[] {new OwnCertificate(own, own)}, new TrustManager[] {material.trust()}, null);

        assertThat(handshake(bouncyCastle, material.newContext(), protocol)).isEqualTo(AUTHENTICATED);
        assertThat(handshake(material.newContext(), bouncyCastle, protocol)).isEqualTo(AUTHENTICATED);
    }

    @Test
    void shouldConnectWhenCertificateFileContainsUnrelatedCas() throws Exception {
        TestCa issuer = ca.intermediate("issuer");
        use(issuer, bundle(12) + issuer.pem());

        assertThat(handshake(files, "TLSv1.3")).isEqualTo(AUTHENTICATED);
    }

    @Test
    void shouldConnectWhenChainContainsExpiredCopyOfIntermediate() throws Exception {
        TestCa issuer = ca.intermediate("issuer");
        use(issuer, TestCa.pem(ca.reissue(issuer, Instant.now().minusSeconds(60))) + ca.pem() + issuer.pem());
        X509Certificate[] presented = {
            issuer.issue("etcd", HOST).certificate(),
            ca.reissue(issuer, Instant.now().minusSeconds(60)),
            ca.certificate(),
            issuer.certificate()
        };

        assertThat(handshake(files, "TLSv1.3")).isEqualTo(AUTHENTICATED);
        assertThat(TlsMaterial.load(files).handshakeRejectionReason(presented)).isEmpty();
    }

    @Test
    void shouldTrustPeerWhenLongChainIsOutOfOrder() throws Exception {
        X509Certificate[] chain = new X509Certificate[9];
        TestCa issuer = ca;
        for (int i = 1; i < chain.length; i++) {
            issuer = issuer.intermediate("level " + i);
            chain[i] = issuer.certificate();
        }
        chain[0] = issuer.issue("etcd", HOST).certificate();

        assertThat(TlsMaterial.load(files).handshakeRejectionReason(chain)).isEmpty();
    }

    @Test
    void shouldUseOnlyIntactCasWhenBundleHasDamagedAndCommentedBlocks() throws Exception {
        TestCa retired = new TestCa("retired");
        String truncated = new TestCa("truncated").pem().substring(0, 200) + "\n";
        Files.writeString(
                caFile,
                "# " + retired.pem() + truncated + new TestCa("other").pem().strip() + ca.pem());
        X509Certificate[] ofRetired = {retired.issue("peer", HOST).certificate()};

        assertThat(handshake(files, "TLSv1.3")).isEqualTo(AUTHENTICATED);
        assertThat(TlsMaterial.load(files).handshakeRejectionReason(ofRetired)).isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void shouldApplyOtherChecksWhenKeyUsageLacksDigitalSignature(String protocol) throws Exception {
        int usage = KeyUsage.keyEncipherment;
        PeerTls tls = files.toBuilder()
                .clientCertificate(directory.resolve("client.pem"), directory.resolve("client.key"))
                .build();
        ca.issueForPurpose("member", HOST, false, usage)
                .write(directory.resolve("client.pem"), directory.resolve("client.key"));
        ca.issueForPurpose("member", HOST, true, usage).write(certFile(files), keyFile(files));

        assertThat(handshake(tls, protocol)).isEqualTo(AUTHENTICATED);
        assertThatThrownBy(() -> handshake(files, protocol)).hasMessageContaining("lacks clientAuth");

        ca.issueForPurpose("member", "192.0.2.9", true, usage).write(certFile(files), keyFile(files));
        assertThatThrownBy(() -> handshake(tls, protocol)).hasMessageContaining("No name matching");

        new TestCa("ca").issueForPurpose("member", HOST, true, usage).write(certFile(files), keyFile(files));
        assertThatThrownBy(() -> handshake(tls, protocol)).hasMessageContaining("a different key");
    }
}
