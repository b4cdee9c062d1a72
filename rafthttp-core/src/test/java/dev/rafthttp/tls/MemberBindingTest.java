package dev.rafthttp.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.TestCa;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which member IDs a certificate authenticates. Member a1 is named alpha, and b2 is named beta. */
class MemberBindingTest {
    private static final MemberId ALPHA = MemberId.parse("a1");
    private static final MemberId BETA = MemberId.parse("b2");
    private static final List<URI> URLS =
            List.of(URI.create("https://10.0.0.1:2380"), URI.create("https://alpha.example.org:2380"));
    private static final List<URI> BETA_URLS = List.of(URI.create("https://10.0.0.2:2380"));

    private final TestCa ca = new TestCa("ca");

    private static MemberBinding named(String... templates) {
        Map<MemberId, String> names = Map.of(ALPHA, "alpha", BETA, "beta");
        return MemberBinding.byName(List.of(templates), id -> names.getOrDefault(id, id.toString()));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{host} | 10.0.0.1",
                "{host} | alpha.example.org",
                "{host} | *.example.org",
                "{name}.example.org | alpha.example.org",
                "{id}.example.org | a1.example.org",
                "CN={name} | CN=alpha",
                "CN=member-{id} | CN=member-a1",
                "spiffe://example.org/member/{name} | spiffe://example.org/member/alpha",
                "spiffe://example.org/{id} | spiffe://example.org/a1",
            })
    void shouldMatchOnlyMemberNamedInCertificate(String template, String name) {
        X509Certificate certificate = certificate(name);

        assertThat(named(template).rejectionReason(certificate, ALPHA, URLS)).isEmpty();
        assertThat(named(template).rejectionReason(certificate, BETA, BETA_URLS))
                .get()
                .asString()
                .contains("does not match member b2 (expected name: ");
    }

    private X509Certificate certificate(String name) {
        if (name.startsWith("CN=")) {
            return ca.issue(name.substring(3), "192.0.2.9").certificate();
        }
        return name.contains("://")
                ? ca.issueForUri(name).certificate()
                : ca.issue("any", name).certificate();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "spiffe://example.org/member/{name} | spiffe://example.org/member/alpha/x",
                "spiffe://example.org/member/{name} | spiffe://other.org/member/alpha",
                "spiffe://example.org/member/{name} | spiffe://example.org/member/ALPHA",
                "spiffe://example.org/member/{name} | CN=spiffe://example.org/member/alpha",
                "CN={name} | CN=Alpha",
                "CN={name} | alpha",
                "{name} | beta",
            })
    void shouldRejectWhenNameOrNameTypeDiffers(String template, String name) {
        assertThat(named(template).rejectionReason(certificate(name), ALPHA, URLS))
                .isPresent();
    }

    @Test
    void shouldMatchAllMembersWhenCertificateListsAllHosts() {
        X509Certificate shared = ca.issue("etcd", "10.0.0.1", "10.0.0.2").certificate();

        assertThat(MemberBinding.BY_HOST.rejectionReason(shared, ALPHA, URLS)).isEmpty();
        assertThat(MemberBinding.BY_HOST.rejectionReason(shared, BETA, BETA_URLS))
                .isEmpty();
    }

    @Test
    void shouldFallBackToCommonNameWhenCertificateHasNoHostSan() {
        X509Certificate old = ca.issueForUri("urn:any", "alpha.example.org").certificate();

        assertThat(MemberBinding.BY_HOST.rejectionReason(old, ALPHA, URLS)).isEmpty();
        assertThat(MemberBinding.BY_HOST.rejectionReason(old, BETA, BETA_URLS)).isPresent();
    }

    @Test
    void shouldReportCertificateAndExpectedNamesWhenRejected() {
        assertThat(named("{host}", "CN={name}").rejectionReason(certificate("CN=beta"), ALPHA, URLS))
                .get()
                .asString()
                .startsWith("certificate for \"CN=beta\" (serial number ")
                .endsWith("SANs IP:192.0.2.9) does not match member a1"
                        + " (expected name: 10.0.0.1 or alpha.example.org or CN=alpha)");
    }

    @Test
    void shouldAcceptServerCertificateWithUriSanOnly() {
        MemberBinding binding = named("spiffe://example.org/{name}");
        URI url = URLS.get(0);

        assertThat(binding.hasUriTemplate()).isTrue();
        assertThat(binding.serverRejectionReason(certificate("spiffe://example.org/alpha"), ALPHA, url))
                .isEmpty();
        assertThat(binding.serverRejectionReason(certificate("spiffe://example.org/beta"), ALPHA, url))
                .get()
                .asString()
                .endsWith("contains neither the host 10.0.0.1 nor a URI for member a1");
        assertThat(binding.serverRejectionReason(certificate("10.0.0.1"), ALPHA, url))
                .get()
                .asString()
                .endsWith("(expected name: spiffe://example.org/alpha)");
    }

    @Test
    void shouldRequireHostSanWhenOnlyCommonNameMatches() {
        MemberBinding binding = named("spiffe://example.org/{name}", "CN={name}");

        assertThat(binding.serverRejectionReason(certificate("CN=alpha"), ALPHA, URLS.get(0)))
                .isPresent();
        assertThat(binding.serverRejectionReason(ca.issue("alpha", "10.0.0.1").certificate(), ALPHA, URLS.get(0)))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "CN=etcd", "spiffe://example.org/member", "{NAME}"})
    void shouldRejectTemplateWithoutPlaceholder(String template) {
        assertThatThrownBy(() -> MemberBinding.byName(template))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("\"" + template + "\"")
                .hasMessageContaining("it must contain {name}, {id} or {host}");
    }
}
