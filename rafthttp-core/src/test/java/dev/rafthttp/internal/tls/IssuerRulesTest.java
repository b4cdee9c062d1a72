package dev.rafthttp.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.tls.AllowedPeers;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests chains that the JDK accepts and Go rejects, and their neighbors that both accept, in both directions. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class IssuerRulesTest {
    private static final String ACCEPTED = "accepted";

    private final TestCa root = new TestCa("root");
    private final TestCa team = root.intermediate("team");
    private final TestCa issuer = team.intermediate("issuer");
    private final X509Certificate leaf =
            issuer.draft("a peer").named("DNS:n.corp.example").sign();
    private final boolean isServer;
    private List<X509Certificate> trusted = List.of(root.certificate());

    IssuerRulesTest(boolean isServer) {
        this.isServer = isServer;
    }

    private String verdict(X509Certificate... chain) {
        return PeerTrust.of(trusted, AllowedPeers.ANY, RevokedCertificates.NONE)
                .rejection(chain, isServer, true)
                .orElse(ACCEPTED);
    }

    @ParameterizedTest
    @CsvSource({
        "DNS:team.example, a peer, DNS:raft.corp.example, raft.corp.example",
        "IP:10.9.0.0/16, a peer, IP:127.0.0.1, 127.0.0.1",
        "DNS:team.example, raft.corp.example, IP:127.0.0.1, raft.corp.example"
    })
    void shouldRejectNameOutsideSubtreeWhenLowerCaExcludesThatSubtree(
            String subtree, String commonName, String alternative, String forbidden) {
        assertThat(verdict(
                        issuer.draft(commonName).named(alternative).sign(),
                        team.draft(issuer).excluding(subtree).sign(),
                        root.draft(team).permitting(subtree).sign()))
                .containsSubsequence("CN=team", "whose name constraints do not permit", forbidden);
    }

    @ParameterizedTest
    @CsvSource({
        "DNS:a.corp.example, DNS:*.corp.example, false",
        "DNS:a.b.corp.example, DNS:*.corp.example, true",
        "DNS:corp.example, DNS:n.corp.example., false",
        "DNS:corp.example, DNS:notcorp.example, true",
        "URI:corp.example, URI:spiffe://prod.corp.example/n, false",
        "URI:corp.example, URI:spiffe://other.example/corp.example, true",
        "URI:corp.example, URI:urn:n, false",
        "email:corp.example, email:n@prod.corp.example, false",
        "email:m@corp.example, email:n@corp.example, true"
    })
    void shouldMatchExcludedNamesAsGoDoes(String excluded, String name, boolean isAccepted) {
        String verdict = verdict(
                team.draft("a peer").named(name).sign(),
                root.draft(team).excluding(excluded).sign());

        assertThat(verdict).contains(isAccepted ? ACCEPTED : "whose name constraints do not permit");
    }

    @ParameterizedTest
    @CsvSource({"n.corp.example, true", "1, true", "etcd_1, true", "*.other.example, false", "n_1.other.example, false"
    })
    void shouldConstrainCommonNameWhenItCanStandForHost(String commonName, boolean isAccepted) {
        String verdict = verdict(
                team.draft(commonName).named("IP:127.0.0.1").sign(),
                root.draft(team).permitting("DNS:corp.example").sign());

        assertThat(verdict).contains(isAccepted ? ACCEPTED : "whose name constraints do not permit");
    }

    @Test
    void shouldRejectMappedAddressWhenOnlyIpv6RangeContainsIt() {
        trusted = List.of(root.constrainAddresses(root, "::/0", "10.0.0.0/8"));

        assertThat(verdict(root.draft("a peer").named("IP:::ffff:b00:1").sign()))
                .contains("do not permit 11.0.0.1");
    }

    @Test
    void shouldApplyPurposeWhenLeafIsItselfTrusted() {
        X509Certificate pinned =
                root.issueForPurpose("a peer", "127.0.0.1", true).certificate();
        trusted = List.of(pinned);

        assertThat(verdict(pinned)).contains(isServer ? ACCEPTED : "lacks clientAuth");
    }

    @Test
    void shouldRejectChainWhenNameOfIntermediateViolatesConstraintsOfRoot() {
        trusted = List.of(root.draft(root).permitting("DNS:corp.example").sign());
        X509Certificate outside =
                team.draft(issuer).named("DNS:ca.other.example").sign();

        assertThat(verdict(leaf, outside, team.certificate())).containsSubsequence("CN=root", "ca.other.example");
        assertThat(verdict(leaf, outside, issuer.certificate(), team.certificate()))
                .isEqualTo(ACCEPTED);
    }

    @Test
    void shouldRejectChainWhenAnyCaIsForAnotherPurpose() {
        KeyPurposeId ours = isServer ? KeyPurposeId.id_kp_serverAuth : KeyPurposeId.id_kp_clientAuth;
        KeyPurposeId opposite = isServer ? KeyPurposeId.id_kp_clientAuth : KeyPurposeId.id_kp_serverAuth;
        String lacks = "whose extended key usage lacks " + (isServer ? "serverAuth" : "clientAuth");

        for (KeyPurposeId purpose : List.of(ours, KeyPurposeId.anyExtendedKeyUsage)) {
            assertThat(verdict(
                            leaf,
                            issuer.certificate(),
                            root.draft(team).onlyFor(purpose).sign()))
                    .isEqualTo(ACCEPTED);
        }
        for (KeyPurposeId purpose : List.of(opposite, KeyPurposeId.id_kp_emailProtection)) {
            assertThat(verdict(
                            leaf,
                            issuer.certificate(),
                            root.draft(team).onlyFor(purpose).sign()))
                    .containsSubsequence("CN=team", lacks);
        }
        trusted = List.of(root.draft(root).onlyFor(opposite).sign());
        assertThat(verdict(leaf, issuer.certificate(), team.certificate())).containsSubsequence("CN=root", lacks);
    }

    @Test
    void shouldRejectSha1OnlyBelowAnchor() {
        X509Certificate weak = root.draft(team).sign("SHA1withECDSA");

        assertThat(verdict(root.draft("a peer").sign("SHA1withECDSA"))).containsSubsequence("CN=root", "with SHA-1");
        assertThat(verdict(leaf, issuer.certificate(), weak)).containsSubsequence("CN=root", "CN=team", "with SHA-1");

        trusted = List.of(root.draft(root).sign("SHA1withECDSA"));
        assertThat(verdict(leaf, issuer.certificate(), team.certificate())).isEqualTo(ACCEPTED);
    }

    @Test
    void shouldRejectSha1WhenKeyIsRsa() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        TestCa rsa = new TestCa("rsa", generator.generateKeyPair());
        trusted = List.of(rsa.certificate());

        assertThat(verdict(rsa.draft("a peer").sign("SHA1withRSA"))).contains("with SHA-1");
        assertThat(verdict(rsa.draft("a peer").sign("SHA1withRSAandMGF1"))).contains("with SHA-1");
        assertThat(verdict(rsa.draft("a peer").sign("SHA256withRSAandMGF1"))).isEqualTo(ACCEPTED);
    }

    /** Go's path ends at the first trusted CA. */
    @Test
    void shouldIgnorePurposeAndSha1AboveTrustedIntermediate() {
        trusted = List.of(
                root.draft(team).sign("SHA1withECDSA"),
                root.draft(root).onlyFor(KeyPurposeId.id_kp_emailProtection).sign());

        assertThat(verdict(leaf, issuer.certificate())).isEqualTo(ACCEPTED);
    }

    @Test
    void shouldAcceptChainWhenOnlyShorterLivedCopyOfCaIsAllowed() {
        X509Certificate allowed = root.reissue(team, Instant.now().plus(Duration.ofHours(1)));

        for (X509Certificate forbidden : List.of(
                root.draft(team).sign("SHA1withECDSA"),
                root.draft(team).onlyFor(KeyPurposeId.id_kp_emailProtection).sign(),
                root.draft(team).excluding("DNS:corp.example").sign())) {
            assertThat(verdict(leaf, issuer.certificate(), forbidden, allowed)).isEqualTo(ACCEPTED);
        }
    }

    @Test
    void shouldCountSelfIssuedCaTowardPathLength() {
        TestCa rolledOver = root.intermediate("root");
        trusted = List.of(root.constrain(root, "corp.example"));

        assertThat(verdict(rolledOver.draft("a peer").sign(), rolledOver.certificate()))
                .contains("whose path length constraint it violates");
    }

    @Test
    void shouldRejectChainWhenJdkThrowsUncheckedException() {
        trusted = List.of(
                team.certificate(),
                root.draft(root).permitting("URI:corp.example").sign());

        assertThat(verdict(team.draft("a peer").named("URI:urn:n").sign())).contains("CN=a peer", "name constraints");
    }
}
