package dev.rafthttp.bench.writes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.LibraryMember;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LibraryProcessTest {
    private final Member leader = new Member(1, 3);
    private final Member follower = new Member(0, 0);
    private final LibraryProcess clients = new LibraryProcess(List.of(follower, leader), 1, 1);

    /** Rejects its first writes. */
    private record Member(long term, int rejections, AtomicInteger writes) implements LibraryMember {
        Member(long term, int rejections) {
            this(term, rejections, new AtomicInteger());
        }

        @Override
        public long leaderTerm(int group) {
            return term;
        }

        @Override
        public boolean knowsLeader(int group) {
            return true;
        }

        @Override
        public CompletableFuture<?> write(int group, byte[] value) {
            return writes.incrementAndGet() <= rejections
                    ? CompletableFuture.failedFuture(new IOException("no leader"))
                    : CompletableFuture.completedFuture(null);
        }

        @Override
        public void close() {}
    }

    @Test
    void shouldKeepMeasuringWhenLeaderChanges() throws InterruptedException {
        Sample sample = clients.measure(Load.writers(1), 0);

        assertThat(sample.figures().get(Figure.WRITES)).isPositive();
        assertThat(follower.writes).hasValue(0);
    }

    @Test
    void shouldCountFailedWritesAtFixedRate() throws InterruptedException {
        Sample sample = clients.measure(new Load(Load.Kind.FIXED_RATE, 100, 0, false), 1);

        assertThat(leader.writes).hasValue(100);
        assertThat(sample.failedWrites()).isEqualTo(3);
    }

    @Test
    void shouldSendToFollowerWhenLoadSaysSo() throws InterruptedException {
        clients.measure(new Load(Load.Kind.WRITERS, 1, 0, true), 0);

        assertThat(follower.writes).hasPositiveValue();
        assertThat(leader.writes).hasValue(0);
    }
}
