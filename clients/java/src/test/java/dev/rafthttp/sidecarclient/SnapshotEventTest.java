package dev.rafthttp.sidecarclient;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.rafthttp.MemberId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class SnapshotEventTest {
    @Test
    void shouldParseAllProgressFields() {
        String json = """
                {"id":"b-3-7-9","group":"3","peer":"b","state":"sending","phase":"resuming","bytes":5,"totalBytes":20,"bytesPerSecond":10,
                 "remainingSeconds":1.5,"retries":{"damaged":2},"lastError":"a bit"}""";

        assertThat(SnapshotEvent.of(true, JsonParser.parseString(json).getAsJsonObject()))
                .isEqualTo(new SnapshotEvent(
                        true,
                        MemberId.parse("b"),
                        3,
                        "b-3-7-9",
                        "resuming",
                        5,
                        OptionalLong.of(20),
                        10,
                        Optional.of(Duration.ofMillis(1500)),
                        Map.of("damaged", 2),
                        Optional.of("a bit")));
    }
}
