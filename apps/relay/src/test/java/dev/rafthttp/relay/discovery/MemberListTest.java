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
}
