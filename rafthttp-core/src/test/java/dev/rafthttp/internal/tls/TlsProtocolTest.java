package dev.rafthttp.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.rafthttp.tls.TlsProtocol;
import dev.rafthttp.tls.TlsVersion;
import java.util.List;
import org.junit.jupiter.api.Test;

class TlsProtocolTest {
    private static final String SUITE = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";

    @Test
    void shouldNameAllVersionsWhenNothingIsSet() {
        assertThat(TlsProtocol.ANY.javaVersions()).containsExactly("TLSv1.2", "TLSv1.3");
        assertThat(TlsProtocol.ANY.javaCipherSuites()).isEmpty();
    }

    @Test
    void shouldKeepTheSuitesOfTls13WhenThoseOfTls12AreListed() {
        TlsProtocol protocol = new TlsProtocol(TlsVersion.TLS_1_2, TlsVersion.TLS_1_3, List.of(SUITE));

        assertThat(protocol.javaCipherSuites())
                .contains("TLS_AES_128_GCM_SHA256")
                .endsWith(SUITE);
    }

    @Test
    void shouldReadVersionsAsEtcdWritesThem() {
        assertThat(TlsVersion.parse("TLS1.2")).isEqualTo(TlsVersion.TLS_1_2);
        assertThat(TlsVersion.parse("TLS1.3")).isEqualTo(TlsVersion.TLS_1_3);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TlsVersion.parse("TLSv1.3"))
                .withMessage("\"TLSv1.3\": expected one of [TLS1.2, TLS1.3]");
    }

    @Test
    void shouldSayWhyWhenNobodyCouldAgree() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new TlsProtocol(TlsVersion.TLS_1_3, TlsVersion.TLS_1_2, List.of()))
                .withMessage("the oldest version of TLS, TLS1.3, is newer than the newest, TLS1.2");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new TlsProtocol(TlsVersion.TLS_1_3, TlsVersion.TLS_1_3, List.of(SUITE)))
                .withMessageContaining("they are for TLS1.2");
        for (String wrong : List.of("TLS_AES_128_GCM_SHA256", "TLS_RSA_WITH_NULL_SHA256", "nonsense")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> new TlsProtocol(TlsVersion.TLS_1_2, TlsVersion.TLS_1_3, List.of(wrong)))
                    .withMessage("\"" + wrong + "\" is no cipher suite of TLS1.2 that this JVM speaks");
        }
    }
}
