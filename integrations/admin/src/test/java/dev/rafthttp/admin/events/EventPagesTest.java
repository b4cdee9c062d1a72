package dev.rafthttp.admin.events;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class EventPagesTest {
    private record Payload(String text) {}

    @Test
    void shouldReplayLargeBacklogInSmallPages() {
        EventLog log = new EventLog();
        EventPages pages = log.pages(null);
        EventLog.Buffer buffer = log.newBuffer(500);
        for (int i = 0; i < 507; i++) {
            buffer.add("large", new Payload("x".repeat(6_000)));
        }
        AtomicBoolean signaled = new AtomicBoolean(true);
        log.listener(() -> signaled.set(true));

        List<String> lines = new ArrayList<>();
        while (signaled.getAndSet(false)) {
            byte[] page = pages.next();
            assertThat(page).hasSizeLessThan(128 << 10);
            new String(page, StandardCharsets.UTF_8).lines().forEach(lines::add);
        }

        assertThat(lines).filteredOn("event: large"::equals).hasSize(500);
        assertThat(lines).containsOnlyOnce("event: missed", "data: {\"events\":7}");
    }
}
