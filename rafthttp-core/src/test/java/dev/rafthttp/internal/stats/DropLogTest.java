package dev.rafthttp.internal.stats;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.LogLines;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class DropLogTest {
    private final VirtualScheduler time = new VirtualScheduler();
    private final DropLog log = new DropLog(new MemberId(1), new MemberId(2), time, Level.WARN);

    private void outage(int messages) {
        for (int i = 0; i < messages; i++) {
            log.sending(Lane.MESSAGE, 0, Message.getDefaultInstance(), DropReason.UNREACHABLE);
        }
        log.reached();
    }

    @Test
    void shouldCountOnlyTheLastOutageWhenTheOneBeforeCameTooSoonForALine() {
        try (LogLines lines = LogLines.of(DropLog.class)) {
            outage(1);
            outage(10);
            time.advance(Duration.ofMinutes(1));
            outage(2);

            assertThat(lines.texts()).endsWith("peer 2 can be reached again; 2 messages to it were dropped meanwhile");
        }
    }
}
