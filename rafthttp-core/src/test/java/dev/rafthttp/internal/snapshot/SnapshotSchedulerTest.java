package dev.rafthttp.internal.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.RaftTransport;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.snapshot.SnapshotScheduler.Share;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SnapshotSchedulerTest {
    private static final int RATE = 1 << 20;

    private final List<Snapshot> started = new ArrayList<>();
    private final VirtualScheduler time = new VirtualScheduler();
    private final SnapshotScheduler scheduler = new SnapshotScheduler(PeerFixture.config(config -> config), time);
    private final Share slow = scheduler.newShare();
    private final Share healthy = scheduler.newShare();

    /** A simulated snapshot transfer that sends data as fast as the rate limit allows. */
    private final class Snapshot implements SnapshotScheduler.Ticket {
        private final Share share;
        private final long group;
        private long sent;

        Snapshot(Share share, long group) {
            this.share = share;
            this.group = group;
            share.enqueue(this);
        }

        @Override
        public long group() {
            return group;
        }

        @Override
        public void start() {
            started.add(this);
        }

        void sendForever() {
            int bytes = share.pieceBytes(UploadRequest.MAX_PART_BYTES, 0);
            time.schedule(
                    () -> {
                        sent += bytes;
                        sendForever();
                    },
                    share.reserve(bytes));
        }
    }

    private void enqueue(Share share, int groups) {
        IntStream.range(0, groups).forEach(group -> new Snapshot(share, group));
    }

    @Test
    void shouldStartImmediatelyWhenOtherPeerIsStalled() {
        enqueue(slow, 1000);

        Snapshot small = new Snapshot(healthy, 9);

        assertThat(started).hasSize(5).endsWith(small);
    }

    @Test
    void shouldSerializeSnapshotsWithinGroup() {
        Snapshot first = new Snapshot(slow, 0);
        Snapshot second = new Snapshot(slow, 0);
        Snapshot other = new Snapshot(slow, 1);
        assertThat(started).containsExactly(first, other);

        slow.release(first);

        assertThat(started).containsExactly(first, other, second);
    }

    @ParameterizedTest
    @ValueSource(ints = {RATE, 100 * RATE})
    void shouldShareRateEquallyBetweenPeers(int rate) {
        scheduler.setRate(rate);
        enqueue(slow, 4);
        Snapshot only = new Snapshot(healthy, 0);
        started.forEach(Snapshot::sendForever);

        time.advance(Duration.ofSeconds(10));

        assertThat(only.sent / 10.0 / rate).isBetween(0.47, 0.53);
        assertThat(started.stream().mapToLong(each -> each.sent).sum() / 10.0 / rate)
                .isBetween(0.97, 1.03);
    }

    @Test
    void shouldLimitDelayWhenRateIsLoweredToMinimum() {
        IntStream.range(0, 50).forEach(peer -> enqueue(scheduler.newShare(), 4));
        scheduler.setRate(RaftTransport.MIN_SNAPSHOT_RATE);

        // Reserve full-size parts, as if they had been prepared before the rate was lowered.
        assertThat(started)
                .allSatisfy(each -> assertThat(Duration.ofNanos(each.share.reserve(UploadRequest.MAX_PART_BYTES)))
                        .isLessThan(Duration.ofSeconds(4)));
    }

    @Test
    void shouldReduceConcurrencyWhenMemoryPerPeerIsLow() {
        TransportConfig config = PeerFixture.config(builder -> builder.queue(4096, 32 << 20));
        IntStream.range(0, 64).forEach(peer -> config.memory().peerAdded());
        SnapshotScheduler.Share share = new SnapshotScheduler(config, new VirtualScheduler()).newShare();

        enqueue(share, 4);

        assertThat(started).hasSize(1);
        assertThat(share.bufferBytes(6400)).isEqualTo(100);
    }
}
