package dev.rafthttp.sidecar.messages;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.EventLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class DropReportsTest {
    private final EventLog log = new EventLog();
    private final Queue<Runnable> scheduled = new ArrayDeque<>();
    private final DropReports drops = new DropReports(
            new NodeEvents(log, new MemberId(1), new MemberNames(Map.of())), (task, millis) -> scheduled.add(task));

    private void drop(long group) {
        drops.add(new MemberId(2), group, DropReason.QUEUE_FULL);
    }

    private List<Integer> groupsPerEvent() {
        return log.after(EventLog.Position.START).events().stream()
                .map(event -> JsonParser.parseString(event.data())
                        .getAsJsonObject()
                        .getAsJsonArray("groups")
                        .size())
                .toList();
    }

    @Test
    void shouldReportFirstDropImmediatelyAndCoalesceLaterDrops() {
        for (int i = 0; i < 1000; i++) {
            drop(7 + i % 3);
        }
        assertThat(groupsPerEvent()).containsExactly(1);

        scheduled.remove().run();
        scheduled.remove().run();
        assertThat(scheduled).isEmpty();
        drop(7);

        assertThat(groupsPerEvent()).containsExactly(1, 3, 1);
    }

    @Test
    void shouldIgnoreDropsBeyondPendingLimit() {
        drop(1);
        for (int group = 1; group <= DropReports.MAX_PENDING; group++) {
            drop(group);
        }
        drops.add(new MemberId(3), Envelope.NO_GROUP, DropReason.QUEUE_FULL);
        scheduled.remove().run();

        List<String> kinds = new ArrayList<>();
        for (var page = log.after(EventLog.Position.START); !page.events().isEmpty(); page = log.after(page.end())) {
            page.events().forEach(event -> kinds.add(event.kind()));
        }
        assertThat(kinds).containsOnly("groups-dropped");
    }

    @Test
    void shouldSplitEventWhenGroupCountExceedsLimit() {
        for (int group = 1; group <= DropReports.MAX_GROUPS + 3; group++) {
            drop(group);
        }
        scheduled.remove().run();

        assertThat(groupsPerEvent()).containsExactly(1, DropReports.MAX_GROUPS, 2);
    }
}
