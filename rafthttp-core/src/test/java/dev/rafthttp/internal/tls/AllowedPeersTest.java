package dev.rafthttp.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.tls.AllowedPeers;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.X509ExtendedTrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that allowlist matching follows the rules of Go's crypto/x509. */
class AllowedPeersTest {
    private final TestCa ca = new TestCa("ca");

    private X509Certificate certificate(String subject, String... hosts) {
        return ca.issue(subject, hosts).certificate();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "member-1 | member-1",
                "a\\, b | a, b",
                "a\\+b\\=\\\"c\\\" | a+b=\"c\"",
                "'\\ blank\\ ' | ' blank '",
                "\\#a | #a",
                "Zürich 東京 | Zürich 東京",
                "a,O=org,OU=unit | a",
                "first,O=org,CN=last | last",
                "a+OU=unit | a",
            })
    void shouldAllowCertificateWhenCommonNameIsListed(String subject, String name) {
        X509Certificate certificate = certificate(subject, "127.0.0.1");

        assertThat(AllowedPeers.ofCommonNames("other", name).rejectionReason(certificate))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "member-1 | Member-1",
                "member-1 | member",
                "member-1 | *",
                "first,O=org,CN=last | first",
                "a+CN=b | a",
                "a+CN=b | b",
                "x,O=member-1 | member-1",
                "x\\,CN\\=member-1 | member-1",
                "x,1.2.3.4=member-1 | member-1",
            })
    void shouldRejectCertificateWhenCommonNameIsNotListed(String subject, String name) {
        X509Certificate certificate = certificate(subject, "member-1", "member", "127.0.0.1");

        assertThat(AllowedPeers.ofCommonNames(name).rejectionReason(certificate))
                .isPresent();
    }

    @ParameterizedTest
    @CsvSource({
        "a.example.org, a.example.org",
        "A.Example.org, a.eXample.ORG",
        "a.example.org, a.example.org.",
        "*.example.org, a.example.org",
        "*.example.org, a_1.example.org",
        "*.example.org, *.example.org",
        "galera_etcd, galera_etcd",
        "192.0.2.1, 192.0.2.1",
        "192.0.2.1, ::ffff:192.0.2.1",
        "2001:db8::1, 2001:db8:0:0::1",
        "2001:db8::1, [2001:DB8::1]",
    })
    void shouldAllowCertificateWhenHostIsListed(String certified, String host) {
        X509Certificate certificate = certificate("any", certified);

        assertThat(AllowedPeers.ofHostnames("other.example.org", host).rejectionReason(certificate))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "a.example.org, b.example.org",
        "example.org, a.example.org",
        "*.example.org, example.org",
        "*.example.org, a.b.example.org",
        "*.example.org, .example.org",
        "a.*.org, a.example.org",
        "a*.example.org, ab.example.org",
        "*, localhost",
        "a.example.org, *.example.org",
        "192.0.2.1, 192.0.2.2",
        "192.0.2.1, 192.0.2.01",
        "192.0.2.1, 3221225985",
        "192.0.2.1, host",
        "2001:db8::1, 2001:db8::2",
        "*.0.2.1, 192.0.2.1",
        "host, subject",
    })
    void shouldRejectCertificateWhenNoHostIsListed(String certified, String host) {
        X509Certificate certificate = certificate("subject", certified);

        assertThat(AllowedPeers.ofHostnames(host).rejectionReason(certificate)).isPresent();
    }

    @Test
    void shouldNotMatchDnsSanAgainstIpAddress() {
        X509Certificate named = ca.issueForDns("any", "192.0.2.1").certificate();

        assertThat(AllowedPeers.ofHostnames("192.0.2.1").rejectionReason(named)).isPresent();
    }

    @Test
    void shouldAllowAnyCertificateWithoutAllowlist() {
        assertThat(AllowedPeers.ANY.isAny()).isTrue();
        assertThat(AllowedPeers.ANY.rejectionReason(certificate("any", "host"))).isEmpty();
    }

    @Test
    void shouldReportCertificateAndAllowlistWhenRejected() {
        X509Certificate certificate = certificate("evil", "192.0.2.1", "*.example.org");
        String described = "certificate for \"CN=evil\" (serial number 2, SANs IP:192.0.2.1, DNS:*.example.org)";

        assertThat(AllowedPeers.ofCommonNames("a", "b").rejectionReason(certificate))
                .contains(described + " does not match the allowed CNs [a, b]");
        assertThat(AllowedPeers.ofHostnames("a.example.com").rejectionReason(certificate))
                .contains(described + " does not match the allowed host names [a.example.com]");
    }

    @Test
    void shouldTruncateAndSanitizeNamesInRejectionReason() {
        String[] hosts = Stream.iterate(1, i -> i + 1)
                .limit(1000)
                .map(i -> "host-" + i + ".example.org")
                .toArray(String[]::new);
        X509Certificate certificate = certificate("evil\\0A2026 ERROR \u001b[31mforged" + "x".repeat(1000), hosts);

        assertThat(AllowedPeers.ofHostnames(
                                Stream.of(hosts).map(host -> "other-" + host).toArray(String[]::new))
                        .rejectionReason(certificate))
                .hasValueSatisfying(
                        text -> assertThat(text).hasSizeLessThan(400).doesNotContain("\n", "\u001b"));
    }

    @Test
    void shouldRejectConflictingListsAndEmptyNames() {
        assertThatThrownBy(() -> new AllowedPeers(List.of("a"), List.of("b.example.org")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("allowed CNs [a] and allowed host names [b.example.org] are mutually exclusive");
        assertThatThrownBy(() -> AllowedPeers.ofCommonNames("a", ""))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("[a, ]");
    }

    @Test
    void shouldVerifyIssuerBeforeAllowlist() throws Exception {
        X509Certificate allowed = certificate("allowed", "127.0.0.1");
        X509Certificate other = certificate("other", "127.0.0.1");
        X509Certificate foreign =
                new TestCa("foreign").issue("allowed", "127.0.0.1").certificate();
        PeerTrust trust = PeerTrust.of(
                List.of(ca.certificate()), AllowedPeers.ofCommonNames("allowed"), RevokedCertificates.NONE);

        for (Check check : checks(trust)) {
            check.of(allowed);
            assertThatThrownBy(() -> check.of(other)).isInstanceOf(PeerNotAllowedException.class);
            assertThatThrownBy(() -> check.of(foreign))
                    .isInstanceOf(CertificateException.class)
                    .isNotInstanceOf(PeerNotAllowedException.class);
        }
    }

    private interface Check {
        void of(X509Certificate certificate) throws CertificateException;
    }

    /** Returns all trust manager entry points except the {@code SSLEngine} overloads. */
    private static List<Check> checks(X509ExtendedTrustManager trust) {
        Socket socket = new Socket();
        return List.of(
                one -> trust.checkClientTrusted(new X509Certificate[] {one}, "EC"),
                one -> trust.checkServerTrusted(new X509Certificate[] {one}, "ECDHE_ECDSA"),
                one -> trust.checkClientTrusted(new X509Certificate[] {one}, "EC", socket),
                one -> trust.checkServerTrusted(new X509Certificate[] {one}, "ECDHE_ECDSA", socket));
    }
}
