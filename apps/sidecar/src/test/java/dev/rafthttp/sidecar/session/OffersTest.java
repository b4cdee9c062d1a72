package dev.rafthttp.sidecar.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Envelope;
import dev.rafthttp.fixture.TestSnapshots;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.fixture.Sidecars;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.ByteArrayEndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.component.AbstractLifeCycle;
import org.eclipse.jetty.util.thread.Scheduler;
import org.junit.jupiter.api.Test;

/** Tests the limit and the expiry of offers, on one thread and without sockets. */
class OffersTest {
    private final Timers timers = new Timers();
    private final Offers offers = new Offers(connection(new ByteArrayEndPoint()), Runnable::run, timers);
    private int closedSources;

    /** A scheduler whose tasks run when the test says that their delay has passed. */
    private static final class Timers extends AbstractLifeCycle implements Scheduler {
        private final List<Runnable> pending = new ArrayList<>();

        @Override
        public Task schedule(Runnable task, long delay, TimeUnit unit) {
            pending.add(task);
            return () -> pending.remove(task);
        }

        void expireAll() {
            List.copyOf(pending).forEach(Runnable::run);
        }
    }

    private static final class Idle implements NodeConnection.Exchange {
        @Override
        public Executor executor() {
            return Runnable::run;
        }

        @Override
        public void onFrame(FromNode frame) {}

        @Override
        public void onEnd(String reason) {}
    }

    private NodeConnection connection(ByteArrayEndPoint endPoint) {
        Quota quota = new Quota(new MemoryBudget(1 << 20), "frames", Long.MAX_VALUE);
        return new NodeConnection(endPoint, Runnable::run, timers, 1 << 20, quota, connection -> new Idle());
    }

    private CompletableFuture<Void> add() {
        ByteArrayInputStream data = new ByteArrayInputStream(new byte[1]) {
            @Override
            public void close() {
                closedSources++;
            }
        };
        return offers.add(Envelope.of(Sidecars.snapshot(0)), TestSnapshots.readOnce(data, 1), true)
                .toCompletableFuture();
    }

    private List<SnapshotOffer> announced() {
        List<SnapshotOffer> announced = new ArrayList<>();
        offers.drainTo(announced::add);
        return announced;
    }

    /** Starts a fetch, and returns the first frame of the response. */
    private ToNode fetch(SnapshotOffer offer) throws IOException {
        ByteArrayEndPoint endPoint = new ByteArrayEndPoint();
        offers.fetch(offer.getId(), connection(endPoint));
        return ToNode.parseDelimitedFrom(new ByteArrayInputStream(BufferUtil.toArray(endPoint.takeOutput())));
    }

    @Test
    void shouldRejectOfferWhileLimitIsReached() {
        for (int i = 0; i < Offers.MAX_OFFERS; i++) {
            assertThat(add()).isNotDone();
        }

        CompletableFuture<Void> excess = add();

        assertThat(excess).isDone();
        assertThatThrownBy(excess::join)
                .hasRootCauseMessage("too many snapshots are waiting for the node (limit %d)", Offers.MAX_OFFERS);
        assertThat(closedSources).isOne();
        assertThat(announced()).hasSize(Offers.MAX_OFFERS);

        timers.expireAll();
        assertThat(add()).isNotDone();
    }

    @Test
    void shouldFailOfferAndCloseDataWhenNodeDoesNotFetch() throws IOException {
        CompletableFuture<Void> result = add();
        SnapshotOffer offer = announced().get(0);

        timers.expireAll();

        assertThat(result).isDone();
        assertThatThrownBy(result::join).hasRootCauseMessage("the node did not fetch the snapshot within 30 s");
        assertThat(closedSources).isOne();
        assertThat(offers.size()).isZero();
        assertThat(fetch(offer).getGoodbye().getDetail()).endsWith("the offer is unknown or has expired");
    }

    @Test
    void shouldKeepOfferButNotItsDataWhenFetchedInTime() throws IOException {
        CompletableFuture<Void> result = add();
        assertThat(fetch(announced().get(0)).hasChunk()).isTrue();

        timers.expireAll();

        assertThat(result).isNotDone();
        assertThat(closedSources).isOne();
    }
}
