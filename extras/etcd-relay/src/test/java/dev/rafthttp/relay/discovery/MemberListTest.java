package dev.rafthttp.relay.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.relay.fixture.Relays;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MemberListTest {
    private static MemberList parse(int members) {
        String json = IntStream.rangeClosed(1, members)
                .mapToObj(id -> "{\"id\":" + id + "}")
                .collect(Collectors.joining(",", "[", "]"));
        return MemberList.parse(Relays.CLUSTER, json.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void shouldRejectListWhenItExceedsMemberLimit() {
        assertThat(parse(256).members()).hasSize(256);
        assertThatThrownBy(() -> parse(257))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("too many members in the list: 257 (limit 256)");
    }

    @Test
    void shouldRejectListWhenItExceedsUrlLimit() {
        String json = IntStream.rangeClosed(1, 513)
                .mapToObj(port -> "\"http://a:" + port + "\"")
                .collect(Collectors.joining(",", "[{\"id\":1,\"peerURLs\":[", "]}]"));

        assertThatThrownBy(() -> MemberList.parse(Relays.CLUSTER, json.getBytes(StandardCharsets.UTF_8)))
                .hasMessage("too many peer URLs in the member list: 513 (limit 512)");
    }

    @Test
    void shouldRejectListWithTooManyValuesBeforeParsing() {
        byte[] unterminated = ("[" + "{},".repeat(5000)).getBytes(StandardCharsets.UTF_8);

        assertThatThrownBy(() -> MemberList.parse(Relays.CLUSTER, unterminated))
                .hasMessage("too many JSON values in the member list: 10001 (limit 4096)");
    }
}
