package dev.rafthttp.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.tls.AllowedPeers;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.DSAParameter;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V1TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the reasons given for rejecting a peer's certificate. */
class PeerTrustTest {
    private final TestCa ca = new TestCa("ca");
    private final PeerTrust trust = PeerTrust.of(List.of(ca.certificate()), AllowedPeers.ANY, RevokedCertificates.NONE);

    @ParameterizedTest
    @CsvSource({
        "2001-01-01T00:00:00Z, 2002-01-01T00:00:00Z, expired at 2002-01-01T00:00:00Z",
        "2201-01-01T00:00:00Z, 2202-01-01T00:00:00Z, is not valid before 2201-01-01T00:00:00Z"
    })
    void shouldReportDatesWhenCertificateIsOutsideValidityPeriod(Instant from, Instant until, String reason) {
        X509Certificate[] chain = {
            ca.issueValid("peer", "127.0.0.1", from, until).certificate()
        };

        assertThatThrownBy(() -> trust.checkClientTrusted(chain, "UNKNOWN"))
                .hasMessageContainingAll("CN=peer", reason, "current time: 2");
    }

    @ParameterizedTest
    @CsvSource({"other, is not trusted", "ca, has the name of a trusted CA but a different key"})
    void shouldReportIssuerWhenUntrusted(String name, String reason) {
        X509Certificate[] chain = {new TestCa(name).issue("peer", "127.0.0.1").certificate()};

        assertThatThrownBy(() -> trust.checkServerTrusted(chain, "UNKNOWN"))
                .hasMessageContaining("CN=peer")
                .hasMessageEndingWith("was issued by CA \"CN=" + name + "\", which " + reason);
    }

    /**
     * Open connections tolerate expired certificates. Adding an expired certificate to the chain must not hide the fact
     * that the issuing CA is no longer trusted.
     */
    @Test
    void shouldRejectUntrustedChainPaddedWithExpiredCertificate() {
        X509Certificate[] chain = {
            new TestCa("removed").issue("peer", "127.0.0.1").certificate(),
            ca.issueExpired("padding", "127.0.0.1").certificate(),
            ca.certificate()
        };

        assertThat(trust.rejection(chain, false, true).orElseThrow()).endsWith("\"CN=removed\", which is not trusted");
    }

    @ParameterizedTest
    @ValueSource(ints = {KeyUsage.digitalSignature, KeyUsage.keyEncipherment})
    void shouldRejectOnlyNewConnectionsWhenIntermediateHasExpired(int keyUsage) {
        TestCa issuer = ca.intermediate("issuer");
        X509Certificate leaf =
                issuer.issueForPurpose("peer", "127.0.0.1", false, keyUsage).certificate();
        X509Certificate[] valid = {leaf, issuer.certificate()};
        X509Certificate[] expired = {leaf, ca.reissue(issuer, Instant.now().minusSeconds(60))};

        assertThat(trust.rejection(valid, false, false)).isEmpty();
        assertThat(trust.rejection(expired, false, false).orElseThrow()).contains("CN=issuer", "expired at");
        assertThat(trust.rejection(expired, false, true)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {KeyUsage.digitalSignature, KeyUsage.keyEncipherment})
    void shouldRejectCertificateWhenTrustedIssuerIsNotCa(int keyUsage) {
        X509Certificate[] pinned = {ca.asLeaf()};
        X509Certificate[] issued = {
            ca.issueForPurpose("peer", "127.0.0.1", false, keyUsage).certificate()
        };
        PeerTrust pinning = PeerTrust.of(List.of(pinned), AllowedPeers.ANY, RevokedCertificates.NONE);

        assertThat(pinning.rejection(pinned, false, false)).isEmpty();
        assertThat(pinning.rejection(issued, false, false)).isPresent();
    }

    @Test
    @Timeout(value = 30, threadMode = ThreadMode.SEPARATE_THREAD)
    void shouldRejectChainWithoutTryingEveryPathWhenCasSignEachOther() {
        TestCa first = new TestCa("first");
        TestCa second = new TestCa("second");
        List<X509Certificate> chain = new ArrayList<>();
        chain.add(first.issue("peer", "127.0.0.1").certificate());
        for (int i = 0; i < 9; i++) {
            chain.addAll(List.of(first.crossSign(second), second.crossSign(first)));
        }
        chain.add(ca.reissue(first, Instant.now().minusSeconds(60)));

        assertThat(trust.rejection(chain.toArray(X509Certificate[]::new), false, false))
                .isPresent();
    }

    @Test
    @Timeout(value = 30, threadMode = ThreadMode.SEPARATE_THREAD)
    void shouldRejectChainWithoutUsingItsKeysWhenNoTrustedCaIssuedThem() throws Exception {
        X509Certificate[] chain = {withHugeKey("peer", "forged"), withHugeKey("forged", "ca")};

        assertThatThrownBy(() -> trust.checkClientTrusted(chain, "UNKNOWN"))
                .hasMessageEndingWith("\"CN=forged\", which is not trusted");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRejectOnlyNewConnectionsWhenTrustedCaHasExpired(boolean isDialed) {
        TestCa issuer = ca.intermediate("issuer");
        Instant past = Instant.now().minusSeconds(60);
        X509Certificate expired = ca.reissue(issuer, past);
        X509Certificate[] chain = leaf(issuer, "peer.example");

        for (PeerTrust each : List.of(
                trusting(expired), trusting(expired, ca.certificate()), trusting(issuer.reissue(issuer, past)))) {
            assertThat(each.rejection(chain, isDialed, false).orElse("accepted"))
                    .contains("CN=issuer", "expired at");
            assertThat(each.rejection(chain, isDialed, true)).isEmpty();
        }
    }

    @Test
    void shouldTrustOtherCasWhenBundleContainsExpiredCa() {
        TestCa issuer = ca.intermediate("issuer");
        Instant past = Instant.now().minusSeconds(60);
        X509Certificate[] chain = {leaf(issuer, "peer.example")[0], issuer.certificate()};

        for (X509Certificate expired : List.of(ca.reissue(issuer, past), ca.reissue(ca, past))) {
            assertThat(trusting(expired, ca.certificate()).rejection(chain, false, false))
                    .isEmpty();
            assertThat(trusting(expired, issuer.certificate()).rejection(chain, true, false))
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldApplyConstraintsOfTrustedCa(boolean isDialed) {
        TestCa issuer = ca.intermediate("issuer");
        X509Certificate constrained = ca.constrain(issuer, "staging.example");
        TestCa below = issuer.intermediate("ca.staging.example");
        X509Certificate[] tooLong = {leaf(below, "a.staging.example")[0], below.certificate()};

        for (PeerTrust each : List.of(
                trusting(constrained),
                trusting(constrained, ca.certificate()),
                trusting(constrained, ca.certificate(), below.certificate()),
                trusting(issuer.constrain(issuer, "staging.example")))) {
            assertThat(each.rejection(leaf(issuer, "a.staging.example"), isDialed, false))
                    .isEmpty();
            assertThat(each.rejection(leaf(issuer, "prod.example"), isDialed, true)
                            .orElse("accepted"))
                    .contains("name constraints");
            assertThat(each.rejection(tooLong, isDialed, false)).isPresent();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.0/8, ::/0, 10.1.2.3, true",
        "10.0.0.0/8, ::/0, 11.1.2.3, false",
        "10.0.0.0/8, ::/0, 2001:db8::1, false",
        "10.0.0.0/8, 10.1.0.0/16, 10.1.2.3, false",
        "2001:db8::/32, 0.0.0.0/0, 2001:db8::1, true",
        "2001:db8::/32, 0.0.0.0/0, 32.1.13.184, false",
        "32.0.0.0/8, 10.0.0.0/8, 2001:db8::1, false"
    })
    void shouldApplyAddressConstraintsToTheirOwnFamily(
            String permitted, String excluded, String address, boolean isPermitted) {
        PeerTrust root = trusting(ca.constrainAddresses(ca, permitted, excluded));
        assertThat(root.rejection(leaf(ca, address), false, false).isEmpty()).isEqualTo(isPermitted);

        TestCa issuer = ca.intermediate("issuer");
        X509Certificate[] chain = {leaf(issuer, address)[0], ca.constrainAddresses(issuer, permitted, excluded)};
        Optional<String> rejection = trusting(ca.certificate()).rejection(chain, false, false);
        if (isPermitted) {
            // Whether an intermediate works depends on the Java version.
            rejection.ifPresent(reason -> assertThat(reason).contains("name constraints", "CN=issuer", "use Java 25"));
        } else {
            assertThat(rejection).isPresent();
        }
    }

    @Test
    void shouldNameRemedyWhenJdkCannotMergeConstraintsOfIntermediates() {
        TestCa upper = ca.intermediate("upper");
        TestCa lower = upper.intermediate("lower");
        X509Certificate[] chain = {
            leaf(lower, "peer.example")[0],
            upper.constrainAddresses(lower, "127.0.0.0/8", "::/0"),
            ca.constrainAddresses(upper, "::/0", "10.0.0.0/8")
        };

        assertThat(trusting(ca.certificate()).rejection(chain, false, false).stream())
                .allMatch(reason -> reason.contains("trust the certificate's issuer"));
        assertThat(trusting(chain[1]).rejection(chain, false, false)).isEmpty();
    }

    @Test
    void shouldNameConstraintsWhenIntermediatesPermitDisjointRanges() {
        TestCa upper = ca.intermediate("upper");
        TestCa lower = upper.intermediate("lower");
        X509Certificate[] chain = {
            leaf(lower, "10.1.2.3")[0],
            upper.constrainAddresses(lower, "10.0.0.0/8", "12.0.0.0/8"),
            ca.constrainAddresses(upper, "11.0.0.0/8", "12.0.0.0/8")
        };

        assertThat(trusting(ca.certificate()).rejection(chain, false, false).orElse("accepted"))
                .contains("name constraints");
    }

    private static PeerTrust trusting(X509Certificate... cas) {
        return PeerTrust.of(List.of(cas), AllowedPeers.ANY, RevokedCertificates.NONE);
    }

    private static X509Certificate[] leaf(TestCa issuer, String host) {
        return new X509Certificate[] {issuer.issue("peer", host).certificate()};
    }

    /** Returns a certificate with a false signature, and a DSA key that takes minutes to verify any signature. */
    private static X509Certificate withHugeKey(String subject, String issuer) throws Exception {
        Random random = new Random(1);
        BigInteger modulus = new BigInteger(200_000, random).setBit(0);
        BigInteger order = BigInteger.valueOf(3).pow(100_000);
        AlgorithmIdentifier algorithm = new AlgorithmIdentifier(X9ObjectIdentifiers.id_dsa_with_sha1);
        V1TBSCertificateGenerator fields = new V1TBSCertificateGenerator();
        fields.setSerialNumber(new ASN1Integer(1));
        fields.setSignature(algorithm);
        fields.setIssuer(new X500Name("CN=" + issuer));
        fields.setSubject(new X500Name("CN=" + subject));
        fields.setStartDate(new Time(Date.from(Instant.EPOCH)));
        fields.setEndDate(new Time(Date.from(Instant.now().plusSeconds(3600))));
        fields.setSubjectPublicKeyInfo(new SubjectPublicKeyInfo(
                new AlgorithmIdentifier(X9ObjectIdentifiers.id_dsa, new DSAParameter(modulus, order, BigInteger.TEN)),
                new ASN1Integer(7)));
        DERBitString signature =
                new DERBitString(new DERSequence(new ASN1Encodable[] {new ASN1Integer(5), new ASN1Integer(1_000_003)}));
        byte[] encoded = new DERSequence(new ASN1Encodable[] {fields.generateTBSCertificate(), algorithm, signature})
                .getEncoded();
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded));
    }
}
