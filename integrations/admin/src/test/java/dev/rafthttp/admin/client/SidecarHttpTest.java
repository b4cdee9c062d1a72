package dev.rafthttp.admin.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.admin.config.SidecarAddress;
import dev.rafthttp.testkit.Timeouts;
import java.net.URI;
import java.util.Optional;
import org.eclipse.jetty.client.Request;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SidecarHttpTest {
    @ParameterizedTest
    @CsvSource({
        "http://sidecar_a:2381, sidecar_a, 2381",
        "http://node.1:2381, node.1, 2381",
        "http://[::1]:2381, [::1], 2381",
        "http://127.0.0.1:1, 127.0.0.1, 1",
        "https://127.0.0.1:1, 127.0.0.1, 1",
    })
    void shouldTargetConfiguredHostAndPort(URI sidecar, String host, int port) {
        Request request = new SidecarHttp(sidecar, Optional.empty(), Optional.empty(), Timeouts.LONG)
                .request("/v1/tap?type=MsgApp");

        assertThat(request.getScheme()).isEqualTo(sidecar.getScheme());
        assertThat(request.getHost()).isEqualTo(host);
        assertThat(request.getPort()).isEqualTo(port);
        assertThat(request.getPath()).isEqualTo("/v1/tap");
        assertThat(request.getQuery()).isEqualTo("type=MsgApp");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"ftp://h:1", "http://h", "http://:1", "unix:relative", "unix:/directory/", "h:1", "/socket"})
    void shouldRejectInvalidAddress(URI sidecar) {
        assertThatThrownBy(() -> new SidecarHttp(sidecar, Optional.empty(), Optional.empty(), Timeouts.LONG))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("invalid address \"" + sidecar + "\": ");
    }

    @Test
    void shouldRejectUnixSocketWhenPathIsTooLong() {
        String longest = "unix:/" + "x".repeat(SidecarAddress.MAX_UNIX_PATH_BYTES - 1);

        assertThat(SidecarAddress.unix(longest)).hasToString(longest);
        assertThatThrownBy(() -> SidecarAddress.unix(longest + "x"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("at most 102 bytes");
    }
}
