package dev.rafthttp.internal.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.peer.Peer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class SnapshotSchedulerTest {
    private final List<String> started = new ArrayList<>();
    private final Map<String, SnapshotScheduler.Ticket> tickets = new HashMap<>();

    private static SnapshotScheduler scheduler(int concurrent) {
        return new SnapshotScheduler(
                TestConfig.of(new MemberId(1), new ClusterId(1))
                        .concurrentSnapshots(concurrent)
                        .build(),
                new VirtualScheduler());
    }

    private void enqueue(SnapshotScheduler scheduler, long peer, int count) {
        for (int i = 0; i < count; i++) {
            String name = peer + "/" + i;
            SnapshotScheduler.Ticket ticket = scheduler.new Ticket(new MemberId(peer), i, () -> started.add(name));
            tickets.put(name, ticket);
            ticket.enqueue();
        }
    }

    @Test
    void shouldLetPeersTakeTurnsWhenOneHasManySnapshotsToGet() {
        SnapshotScheduler scheduler = scheduler(1);
        enqueue(scheduler, 2, 1000);
        enqueue(scheduler, 3, 2);

        for (int i = 0; i < 5; i++) {
            Objects.requireNonNull(tickets.get(started.get(i))).release();
        }

        assertThat(started).containsExactly("2/0", "2/1", "3/0", "2/2", "3/1", "2/3");
    }

    @Test
    void shouldKeepAPlaceForAQuickPeerWhenTheSnapshotsOfAnotherStall() {
        SnapshotScheduler scheduler = scheduler(4);
        enqueue(scheduler, 2, 1000);
        enqueue(scheduler, 3, 1000);

        for (String ended : List.of("2/0", "3/0", "3/1", "3/2")) {
            Objects.requireNonNull(tickets.get(ended), ended).release();
        }

        assertThat(started).containsExactly("2/0", "2/1", "2/2", "2/3", "3/0", "3/1", "3/2", "3/3");
    }

    @Test
    void shouldSendNoMoreToOnePeerThanItTakesAtATime() {
        SnapshotScheduler scheduler = scheduler(16);

        enqueue(scheduler, 2, 20);
        enqueue(scheduler, 3, 1);

        assertThat(started).hasSize(Peer.MAX_SNAPSHOTS + 1).endsWith("3/0");
    }
}
