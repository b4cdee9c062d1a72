package dev.rafthttp.admin.events;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes {@code Last-Event-ID} handling. {@code RUN} in an input is replaced with the log's run ID. */
public class LastEventIdFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 1_000;
    private static final int EVENTS = 3;
    private static final EventLog LOG = log();

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, LastEventIdFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldResumeOrRejectArbitraryLastEventId(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        String id = new String(input, StandardCharsets.ISO_8859_1).replace("RUN", LOG.run());
        String page;
        try {
            page = new String(LOG.pages(id).next(), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException rejected) {
            assertThat(rejected).hasMessageContaining("expected an event ID");
            return;
        }
        assertThat(page)
                .startsWith("id: " + LOG.run() + "-")
                .contains("\nevent: run\n")
                .endsWith("\n\n");
        if (!id.startsWith(LOG.run())) {
            assertThat(page.split("event: happened", -1)).hasSize(EVENTS + 1);
        }
        assertThat(page).doesNotContain("\"events\":-");
    }

    private static EventLog log() {
        EventLog log = new EventLog();
        EventLog.Buffer buffer = log.newBuffer();
        for (int i = 0; i < EVENTS; i++) {
            buffer.add("happened", Map.of("ok", true));
        }
        return log;
    }
}
