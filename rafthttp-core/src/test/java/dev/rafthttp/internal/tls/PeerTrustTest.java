package dev.rafthttp.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.tls.AllowedPeers;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
}
