package dev.rafthttp.internal.tls;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import dev.rafthttp.TlsStatus;
import dev.rafthttp.TlsStatus.Kind;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestCa.Issued;
import dev.rafthttp.tls.AllowedPeers;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the expiry times and problems that are reported for a member's own certificates. */
class CertificateHealthTest {
    private static final String HOST = "127.0.0.1";

    private final Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    private final Instant soon = now.plus(Duration.ofHours(1));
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

    private void use(Issued issued, String issuers) throws IOException {
        Files.writeString(certFile(files), issued.certificatePem() + issuers);
        Files.writeString(keyFile(files), issued.keyPem());
    }

    private TlsStatus status(PeerTls tls) throws IOException {
        return new CertificateHealth(tls, TlsUsage.SERVER, TlsMaterial.load(tls)).status(now, List.of());
    }

    private void assertProblem(PeerTls tls, Kind kind, Path file, String text) throws IOException {
        assertThat(status(tls).problems()).singleElement().satisfies(problem -> {
            assertThat(problem.kind()).isEqualTo(kind);
            assertThat(problem.file()).isEqualTo(file);
            assertThat(problem.message()).contains(file.toString(), text);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "-P60D, P29D,",
        "-P70D, P20D, CERTIFICATE_EXPIRING",
        "-P900D, P31D,",
        "-PT30M, PT30M,",
        "-PT50M, PT10M, CERTIFICATE_EXPIRING",
        "-P1D, -PT1S, CERTIFICATE_EXPIRED",
        "PT1H, P1D, CERTIFICATE_UNUSABLE"
    })
    void shouldReportValidityRelativeToLifetime(Duration from, Duration until, @Nullable Kind kind) throws Exception {
        use(ca.issueValid("member", HOST, now.plus(from), now.plus(until)), "");

        assertThat(status(files).problems().stream()
                        .map(TlsStatus.Problem::kind)
                        .findAny()
                        .orElse(null))
                .isEqualTo(kind);
    }

    @Test
    void shouldReportIntermediateWhenItExpiresFirst() throws Exception {
        TestCa issuer = ca.intermediate("issuer");
        use(issuer.issue("member", HOST), TestCa.pem(ca.reissue(issuer, soon)));

        assertThat(status(files).expiry()).containsExactly(entry(certFile(files), soon));
        assertProblem(files, Kind.CERTIFICATE_EXPIRING, certFile(files), "CN=issuer");
    }

    @Test
    void shouldReportCertificateWhenItsIssuerIsSignedWithSha1() throws Exception {
        TestCa issuer = ca.intermediate("issuer");
        use(issuer.issue("member", HOST), TestCa.pem(ca.draft(issuer).sign("SHA1withECDSA")));

        assertProblem(files, Kind.CERTIFICATE_UNUSABLE, certFile(files), "with SHA-1");
    }

    @Test
    void shouldReportIntermediateWhenJdkCannotApplyItsNameConstraints() throws Exception {
        TestCa issuer = ca.intermediate("issuer");
        Issued member = issuer.issue("member", HOST);
        X509Certificate constrained = ca.constrainAddresses(issuer, "127.0.0.0/8", "::/0");
        use(member, TestCa.pem(constrained));
        X509Certificate[] chain = {member.certificate(), constrained};

        if (TlsMaterial.load(files).trust().rejection(chain, false, false).isPresent()) {
            assertProblem(files, Kind.CERTIFICATE_UNUSABLE, certFile(files), "IP address name constraints");
        } else {
            assertThat(status(files).problems()).isEmpty();
        }
    }

    @Test
    void shouldReportCaFileWhenRootExpiresFirst() throws Exception {
        Files.writeString(caFile, TestCa.pem(ca.reissue(ca, soon)));

        assertThat(status(files).expiry()).containsExactly(entry(certFile(files), soon));
        assertProblem(files, Kind.CERTIFICATE_EXPIRING, caFile, "CN=ca");
    }

    @Test
    void shouldIgnoreExpiredCasWhenTheyAreUnrelatedOrRenewed() throws Exception {
        TestCa other = new TestCa("other");
        Instant past = now.minusSeconds(1);
        Files.writeString(caFile, TestCa.pem(other.reissue(other, past)) + TestCa.pem(ca.reissue(ca, past)) + ca.pem());

        assertThat(status(files).problems()).isEmpty();
        assertThat(status(files).expiry().get(certFile(files))).isAfter(soon);
    }

    @Test
    void shouldRequireClientAuthOnlyWhenCertificateIsUsedForIt() throws Exception {
        use(ca.issueForPurpose("member", HOST, true), "");
        PeerTls separate = ca.mutualWithClientCertificate(directory, "separate", HOST);

        assertProblem(files, Kind.CERTIFICATE_UNUSABLE, certFile(files), "clientAuth");
        assertThat(status(PeerTls.builder()
                                .certificate(certFile(files), keyFile(files))
                                .build())
                        .problems())
                .isEmpty();
        assertThat(status(separate).problems()).isEmpty();
        assertThat(status(separate).expiry()).hasSize(2);
    }

    @Test
    void shouldReportCertificateWhenItIsRevokedOrNotAllowed() throws Exception {
        Path crl = Files.write(
                directory.resolve("crl"),
                ca.revoke(TlsMaterial.load(files).certificate()).getEncoded());

        assertProblem(
                files.toBuilder().crl(crl).build(), Kind.CERTIFICATE_UNUSABLE, certFile(files), "is revoked by " + crl);
        assertProblem(
                files.toBuilder()
                        .allowedPeers(AllowedPeers.ofCommonNames("other"))
                        .build(),
                Kind.CERTIFICATE_UNTRUSTED,
                certFile(files),
                "allowed peer names");
    }

    @Test
    void shouldReportCertificateWhenIntermediateIsMissing() throws Exception {
        use(ca.intermediate("issuer").issue("member", HOST), "");

        assertProblem(files, Kind.CERTIFICATE_UNTRUSTED, certFile(files), "append its intermediate CAs");
    }
}
