package dev.rafthttp.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PeerUrlsTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "http://10.0.0.1:2380",
                "https://member-1.example.com:2380",
                "http://[::1]:2380",
                "http://a:1",
                "http://a:65535",
                "http://a:2380/",
                "http://galera_etcd:2380",
                "https://_:2380",
                "http://node.1:2380",
                "http://etcd.internal.4you:2380",
                "http://1:2380"
            })
    void shouldAcceptSameUrlsAsEtcd(String url) {
        assertThat(PeerUrls.check(List.of(URI.create(url)))).containsExactly(URI.create(url));
    }

    @ParameterizedTest
    @CsvSource({
        "a:2380, unsupported scheme",
        "//a:2380, unsupported scheme",
        "ftp://a:2380, unsupported scheme",
        "unix://a:2380, unsupported scheme",
        "http://a, missing port",
        "http://a_b, missing port",
        "http://a:0, port 0 is not allowed",
        "http://a_b:0, port 0 is not allowed",
        "http://a:65536, 'port 65536 exceeds the maximum of 65535'",
        "http://a_b:65536, 'port 65536 exceeds the maximum of 65535'",
        "http://:2380, missing host",
        "http://a:2380/raft, a path is not allowed",
        "http://a_b:2380/raft, a path is not allowed",
        "http://a:2380?x=1, a query or fragment is not allowed",
        "http://a:2380#x, a query or fragment is not allowed",
        "http://user:secret@a:2380, credentials are not allowed",
        "http://user:secret@a_b:2380, credentials are not allowed",
        "http:a, missing host",
        "'http://a~b:1', 'invalid host or port \"a~b:1\": host names may contain only letters, digits, \"-\","
                + " \"_\" and \".\"'",
        "'http://a_b:c', 'invalid host or port \"a_b:c\": host names may contain only letters, digits, \"-\","
                + " \"_\" and \".\"'"
    })
    void shouldReportReasonWhenUrlIsInvalid(String url, String reason) {
        assertThatThrownBy(() -> PeerUrls.check(List.of(URI.create("http://a:2380"), URI.create(url))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("invalid peer URL \"" + url.replace("user:secret", "xxxxx") + "\": " + reason
                        + "; expected http://HOST:PORT or https://HOST:PORT");
    }

    @ParameterizedTest
    @CsvSource({
        "http://galera_etcd:2380, galera_etcd, 2380",
        "http://node.1:2380/, node.1, 2380",
        "http://a_b/path, a_b, -1",
        "http://member-1:65535, member-1, 65535",
        "http://[::1]:1, [::1], 1"
    })
    void shouldParseHostLikeEtcd(String url, String name, int port) {
        assertThat(UrlHost.of(URI.create(url))).isEqualTo(new UrlHost(name, port));
    }

    @Test
    void shouldRejectEmptyList() {
        assertThatThrownBy(() -> PeerUrls.check(List.of()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("at least one URL is required for a peer");
    }

    @Test
    void shouldReturnImmutableCopy() {
        List<URI> given = new ArrayList<>(List.of(URI.create("http://a:2380")));
        List<URI> checked = PeerUrls.check(given);

        given.clear();

        assertThat(checked).hasSize(1);
        assertThatThrownBy(() -> checked.add(URI.create("http://b:2380")))
                .isInstanceOf(UnsupportedOperationException.class);
    }

    @ParameterizedTest
    @CsvSource({
        "http://user:a b@c@host:1, http://xxxxx@host:1",
        "user:a:b@c@host:1, user:xxxxx@host:1",
        "option: user:secret@host, option: user:xxxxx@host",
        "unix:/run/a@b, unix:/run/a@b",
        "http://host:1, http://host:1"
    })
    void shouldHideOnlyCredentialsWhenRedacting(String text, String redacted) {
        assertThat(PeerUrls.redact(text)).isEqualTo(redacted);
    }

    /** This test takes milliseconds if matching runs in linear time, but hours if it runs in quadratic time. */
    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldNotBacktrackWhenInputHasManyColons() {
        String text = ":".repeat(4 << 20) + " @";

        assertThat(PeerUrls.redact(text)).isEqualTo(text);
        assertThat(UrlHost.isLiteral(text)).isFalse();
    }
}
