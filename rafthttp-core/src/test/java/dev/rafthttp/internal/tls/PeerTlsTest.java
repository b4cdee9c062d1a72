package dev.rafthttp.internal.tls;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestCa.Issued;
import dev.rafthttp.tls.AllowedPeers;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.tls.TlsVersion;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PEMEncryptor;
import org.bouncycastle.openssl.jcajce.JcaMiscPEMGenerator;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8EncryptorBuilder;
import org.bouncycastle.openssl.jcajce.JcePEMEncryptorBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the accepted TLS file formats and the errors for invalid files. */
class PeerTlsTest {
    private final TestCa ca = new TestCa("ca");
    private final Issued issued = ca.issue("member", "127.0.0.1");

    @TempDir
    private Path directory;

    private PeerTls files(String certificate, String key, String trusted) throws IOException {
        return PeerTls.mutual(write("cert.pem", certificate), write("key.pem", key), write("ca.pem", trusted));
    }

    private Path write(String name, String content) throws IOException {
        return Files.writeString(directory.resolve(name), content);
    }

    private record KeyFormat(String name, KeyPair keys, UnaryOperator<String> changes, boolean pkcs8) {
        @Override
        public String toString() {
            return name;
        }
    }

    static Stream<KeyFormat> keyFormats() throws GeneralSecurityException {
        KeyPair rsa = rsa(2048);
        KeyPair p256 = ec("secp256r1");
        KeyPair p521 = ec("secp521r1");
        KeyPair edwards = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        UnaryOperator<String> unchanged = UnaryOperator.identity();
        return Stream.of(
                new KeyFormat("RSA, PKCS#8", rsa, unchanged, true),
                new KeyFormat("RSA, PKCS#1", rsa, unchanged, false),
                new KeyFormat("RSA of 4096 bits, PKCS#1", rsa(4096), unchanged, false),
                new KeyFormat("P-256, PKCS#8", p256, unchanged, true),
                new KeyFormat("P-256, SEC1", p256, unchanged, false),
                new KeyFormat("P-521, SEC1", p521, unchanged, false),
                new KeyFormat(
                        "P-256, SEC1 after parameters, as openssl ecparam writes it",
                        p256,
                        key -> "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n" + key,
                        false),
                new KeyFormat("P-256 with CRLF line endings", p256, key -> key.replace("\n", "\r\n"), true),
                new KeyFormat(
                        "P-256 with surrounding text", p256, key -> "Private-Key: (256 bit)\n" + key + "bye\n", true),
                new KeyFormat("PKCS#1 labeled as PKCS#8", rsa, key -> key.replace("RSA PRIVATE", "PRIVATE"), false),
                new KeyFormat("PKCS#8 labeled as SEC1", p256, key -> key.replace("PRIVATE", "EC PRIVATE"), true),
                new KeyFormat("with a header", p256, key -> key.replaceFirst("\n", "\nComment: new\n\n"), true),
                new KeyFormat("with a byte order mark", p256, key -> "\uFEFF" + key, true),
                new KeyFormat("followed by another key", p256, key -> key + TestCa.pem(rsa.getPrivate()), true),
                new KeyFormat("Ed25519, PKCS#8", edwards, unchanged, true));
    }

    /** Loads a stored PKCS#8 key, because generating one takes a random time of up to a minute without C2. */
    private static KeyPair rsa(int bits) throws GeneralSecurityException {
        try (InputStream stored = PeerTlsTest.class.getResourceAsStream("/test-keys/rsa-" + bits + ".bin")) {
            KeyFactory factory = KeyFactory.getInstance("RSA");
            var key = (RSAPrivateCrtKey) factory.generatePrivate(new PKCS8EncodedKeySpec(stored.readAllBytes()));
            return new KeyPair(
                    factory.generatePublic(new RSAPublicKeySpec(key.getModulus(), key.getPublicExponent())), key);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static KeyPair ec(String curve) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec(curve));
        return generator.generateKeyPair();
    }

    @ParameterizedTest
    @MethodSource("keyFormats")
    void shouldAcceptAllOpensslKeyFormats(KeyFormat format) throws Exception {
        Issued one = ca.issue("member", format.keys, "127.0.0.1");
        String key = format.pkcs8 ? one.keyPem() : TestCa.pem(one.key());

        PeerTls tls = files(one.certificatePem(), format.changes.apply(key), ca.pem());

        assertThat(key).contains(format.pkcs8 ? "BEGIN PRIVATE KEY" : " PRIVATE KEY");
        assertThat(TlsErrors.in(tls)).isEmpty();
        assertThat(TlsMaterial.load(tls).newContext()).isNotNull();
    }

    @Test
    void shouldAcceptCombinedCertificateAndKeyFile() throws Exception {
        Path both = write("both.pem", issued.keyPem() + issued.certificatePem());

        assertThat(TlsErrors.in(PeerTls.builder().certificate(both, both).build()))
                .isEmpty();
    }

    @Test
    void shouldAcceptCertificateChain() throws Exception {
        assertThat(TlsErrors.in(files(issued.certificatePem() + ca.pem(), issued.keyPem(), ca.pem())))
                .isEmpty();
    }

    @Test
    void shouldReportAllInvalidFiles() throws Exception {
        PeerTls tls = files(issued.keyPem(), "nothing", ca.pem().substring(0, 100));

        assertThat(TlsErrors.in(tls))
                .extracting(TlsValidationError::file, TlsValidationError::path, TlsValidationError::problem)
                .containsExactly(
                        tuple(TlsFile.CERTIFICATE, certFile(tls), "contains no certificate"),
                        tuple(TlsFile.KEY, keyFile(tls), "is not in PEM format: missing \"-----BEGIN\" line"),
                        tuple(
                                TlsFile.TRUSTED_CA,
                                tls.trustedCaFile().orElseThrow(),
                                "is truncated: missing END line for CERTIFICATE"));
    }

    @Test
    void shouldReportCauseWhenKeyIsInvalidOrMismatched() throws Exception {
        assertProblem(TestCa.pem(ca.issue("other", "127.0.0.1").key()), "does not match the certificate");
        assertProblem(TestCa.pem(rsa(2048).getPrivate()), "contains no valid EC private key");
        assertProblem(issued.certificatePem(), "contains no private key");
        assertProblem(issued.keyPem().replaceFirst("M", "!"), "contains invalid Base64 in a PRIVATE KEY block");
    }

    @Test
    void shouldSuggestDecryptionWhenKeyIsEncrypted() throws Exception {
        KeyPair rsa = rsa(2048);
        PEMEncryptor openssl = new JcePEMEncryptorBuilder("AES-256-CBC")
                .setProvider(new BouncyCastleProvider())
                .build("secret".toCharArray());
        String old = TestCa.pem(new JcaMiscPEMGenerator(rsa.getPrivate(), openssl));
        String pkcs8 = TestCa.pem(new JcaPKCS8Generator(
                issued.key(),
                new JceOpenSSLPKCS8EncryptorBuilder(PKCSObjectIdentifiers.pbeWithSHAAnd3_KeyTripleDES_CBC)
                        .setProvider(new BouncyCastleProvider())
                        .setRandom(new SecureRandom())
                        .setPassword("secret".toCharArray())
                        .build()));

        assertProblem(pkcs8, "is encrypted; decrypt it with: openssl pkey -in FILE -out FILE.plain");
        assertProblem(old, "is encrypted; decrypt it with: openssl pkey -in FILE -out FILE.plain");
    }

    private void assertProblem(String key, String problem) throws IOException {
        PeerTls tls = files(issued.certificatePem(), key, ca.pem());

        List<TlsValidationError> errors = TlsErrors.in(tls);

        assertThat(errors).singleElement().satisfies(error -> {
            assertThat(error.file()).isEqualTo(TlsFile.KEY);
            assertThat(error.problem()).startsWith(problem);
        });
    }

    @Test
    void shouldReportCorruptCertificate() throws Exception {
        String damaged = issued.certificatePem().replaceFirst("(-----\\R)MII.{20}", "$1MIIBAAAAAAAAAAAAAAAAAAA");

        assertThat(TlsErrors.in(files(damaged, issued.keyPem(), ca.pem())))
                .singleElement()
                .satisfies(error -> assertThat(error.problem()).startsWith("contains a malformed certificate: "));
    }

    @Test
    void shouldRejectDirectoryAndOversizedFile() throws Exception {
        Path large = directory.resolve("large.pem");
        try (RandomAccessFile sparse = new RandomAccessFile(large.toFile(), "rw")) {
            sparse.setLength(TlsLoader.MAX_FILE_BYTES + 1L);
        }

        assertThat(TlsErrors.in(PeerTls.builder().certificate(directory, large).build()))
                .extracting(TlsValidationError::problem)
                .satisfiesExactly(
                        problem -> assertThat(problem).startsWith("cannot be read: "),
                        problem -> assertThat(problem)
                                .startsWith("is larger than ")
                                .contains("-Xmx"));
    }

    @Test
    void shouldRequireClientCertificatesWhenListenerTrustsCaUnlessCallerSaysOtherwise() {
        Path any = directory.resolve("any");
        PeerTls serverOnly = PeerTls.builder().certificate(any, any).build();
        PeerTls trusting = serverOnly.toBuilder().trustedCa(any).build();

        assertThat(serverOnly.clientCertAuth()).isFalse();
        assertThat(trusting.clientCertAuth()).isTrue();
        assertThat(trusting.toBuilder().allowUnauthenticatedClients().build().clientCertAuth())
                .isFalse();
    }

    @Test
    void shouldKeepEverySettingWhenCopied() {
        PeerTls tls = PeerTls.builder()
                .certificate(Path.of("a"), Path.of("b"))
                .clientCertificate(Path.of("c"), Path.of("d"))
                .trustedCa(Path.of("e"))
                .crl(Path.of("f"))
                .binding(MemberBinding.NONE)
                .minVersion(TlsVersion.TLS_1_3)
                .renewal(Duration.ofSeconds(1))
                .build();

        for (PeerTls each : List.of(
                tls.toBuilder().allowUnauthenticatedClients().build(),
                tls.toBuilder().allowedPeers(AllowedPeers.ofCommonNames("g")).build())) {
            assertThat(each.toBuilder().build()).usingRecursiveComparison().isEqualTo(each);
            assertThat(each)
                    .isNotEqualTo(tls)
                    .hasSameHashCodeAs(each.toBuilder().build());
        }
    }

    @Test
    void shouldRejectAllowlistWithoutClientAuth() {
        Path any = directory.resolve("any");

        assertThatThrownBy(() -> PeerTls.builder()
                        .certificate(any, any)
                        .allowedPeers(AllowedPeers.ofCommonNames("a", "b"))
                        .build())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(
                        "requires client certificate authentication (allowed CNs: [a, b], allowed host names: [])");
    }

    @Test
    void shouldReadIndentedFilesAndIndentedCaInBundle() throws Exception {
        PeerTls tls = files(
                issued.certificatePem().indent(4),
                issued.keyPem().indent(4),
                new TestCa("other").pem() + ca.pem().indent(2));

        assertThat(TlsMaterial.load(tls).handshakeRejectionReason(new X509Certificate[] {issued.certificate()}))
                .isEmpty();
    }

    @Test
    void shouldNameWhatWasFoundWhenCaInBundleIsInAnotherForm() throws Exception {
        Map<String, byte[]> forms = Map.of(
                "UTF-16: found the byte 0x00", ca.pem().getBytes(StandardCharsets.UTF_16),
                "such as DER", ca.certificate().getEncoded(),
                "U+00A0 NO-BREAK SPACE", ("\u00a0" + ca.pem()).getBytes(StandardCharsets.UTF_8),
                "without a valid BEGIN line (line", ("> " + ca.pem()).getBytes(StandardCharsets.UTF_8));

        for (Map.Entry<String, byte[]> form : forms.entrySet()) {
            for (String before : List.of("", new TestCa("other").pem())) {
                PeerTls tls = files(issued.certificatePem(), issued.keyPem(), before);
                Files.write(tls.trustedCaFile().orElseThrow(), form.getValue(), StandardOpenOption.APPEND);

                assertThat(TlsErrors.in(tls)).singleElement().asString().contains(form.getKey());
            }
        }
    }

    @Test
    void shouldReportSkippedBlockWhenItIsDisabledOrHasUnknownLabel() throws Exception {
        String other = new TestCa("other").pem();

        for (String skipped : List.of("#" + other, other.replace("CERTIFICATE", "PKCS7"))) {
            TlsLoader loader = new TlsLoader(files(issued.certificatePem(), issued.keyPem(), skipped + ca.pem()));

            assertThat(loader.skipped()).singleElement().asString().contains("ca.pem", "(line ");
        }
    }

    @Test
    void shouldRejectFileWhenCertificateHasTrustSettings() throws Exception {
        String rejected = rejectedByOpenSsl(new TestCa("old").pem(), "TRUSTED CERTIFICATE");

        assertThat(TlsErrors.in(files(issued.certificatePem() + rejected, issued.keyPem(), ca.pem() + rejected)))
                .hasSize(2)
                .allSatisfy(error -> assertThat(error.problem())
                        .contains("TRUSTED CERTIFICATE block (certificate 2 of 2)", "openssl x509"));
    }

    @Test
    void shouldSkipCertificateWhenOnlyItsLabelHidesTrustSettings() throws Exception {
        String rejected = rejectedByOpenSsl(new TestCa("old").pem(), "CERTIFICATE");

        TlsLoader loader = new TlsLoader(files(issued.certificatePem(), issued.keyPem(), ca.pem() + rejected));

        assertThat(loader.skipped()).singleElement().asString().contains("trust settings (certificate 2 of 2)");
    }

    /** Appends what {@code openssl x509 -addreject clientAuth} does. */
    private static String rejectedByOpenSsl(String pem, String label) {
        ByteArrayOutputStream der = new ByteArrayOutputStream();
        der.writeBytes(Base64.getMimeDecoder().decode(pem.replaceAll("-----.*-----", "")));
        der.writeBytes(HexFormat.of().parseHex("300ca00a06082b06010505070302"));
        return "-----BEGIN %s-----\n%s\n-----END %1$s-----\n"
                .formatted(label, Base64.getMimeEncoder().encodeToString(der.toByteArray()));
    }

    @Test
    void shouldRejectDeeplyNestedDer() throws Exception {
        byte[] nested = "0\u0080".repeat(100_000).getBytes(StandardCharsets.ISO_8859_1);
        String pem = "-----BEGIN CERTIFICATE-----\n" + Base64.getEncoder().encodeToString(nested)
                + "\n-----END CERTIFICATE-----\n";
        PeerTls tls = files(issued.certificatePem(), issued.keyPem(), pem).toBuilder()
                .crl(Files.write(directory.resolve("crl.der"), nested))
                .build();

        // Java 17 overflows its stack, whereas later versions have a limit of their own.
        assertThat(TlsErrors.in(tls))
                .extracting(TlsValidationError::problem)
                .hasSize(2)
                .allSatisfy(problem -> assertThat(problem).containsAnyOf("nested too deeply", "depth limit"));
    }
}
