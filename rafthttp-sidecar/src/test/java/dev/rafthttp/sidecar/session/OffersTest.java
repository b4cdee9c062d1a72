package dev.rafthttp.sidecar.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.rafthttp.Envelope;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.fixture.Sidecars;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.ByteArrayEndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.component.AbstractLifeCycle;
import org.eclipse.jetty.util.thread.Scheduler;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limit, the expiry and the frames of offers, on one thread and without sockets. */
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
        return add(new byte[1], 1);
    }

    private CompletableFuture<Void> add(byte[] bytes, long size) {
        SnapshotSource content = SnapshotSource.of(ByteString.copyFrom(bytes));
        SnapshotSource data = new SnapshotSource() {
            @Override
            public long size() {
                return size;
            }

            @Override
            public int read(long position, ByteBuffer target) throws IOException {
                return content.read(position, target);
            }

            @Override
            public void close() {
                closedSources++;
            }
        };
        return offers.add(Envelope.of(Sidecars.snapshot(0)), data, true).toCompletableFuture();
    }

    private List<SnapshotOffer> announced() {
        List<SnapshotOffer> announced = new ArrayList<>();
        offers.drainTo(announced::add);
        return announced;
    }

    /** Starts a fetch, and returns the first frame of the response. */
    private ToNode fetch(SnapshotOffer offer) throws IOException {
        return fetchAll(offer).get(0);
    }

    private List<ToNode> fetchAll(SnapshotOffer offer) throws IOException {
        ByteArrayEndPoint endPoint = new ByteArrayEndPoint(new byte[0], 1 << 20);
        offers.fetch(offer.getId(), connection(endPoint));
        ByteArrayInputStream output = new ByteArrayInputStream(BufferUtil.toArray(endPoint.takeOutput()));
        List<ToNode> frames = new ArrayList<>();
        while (output.available() > 0) {
            frames.add(ToNode.parseDelimitedFrom(output));
        }
        return frames;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 125, 126, 128, 16_384, 65_504, 65_505, 262_112, 262_113, 1_000_000})
    void shouldWriteDataUnchangedAndThenItsEnd(int size) throws IOException {
        byte[] data = new byte[size];
        new Random(size).nextBytes(data);
        add(data, size);

        List<ToNode> frames = fetchAll(announced().get(0));

        assertThat(frames.remove(frames.size() - 1).hasEnd()).isTrue();
        assertThat(frames).allMatch(ToNode::hasChunk);
        assertThat(ByteString.copyFrom(frames.stream().map(ToNode::getChunk).toList())
                        .toByteArray())
                .isEqualTo(data);
    }

    @Test
    void shouldFailOfferWhenItsDataIsTruncated() throws IOException {
        CompletableFuture<Void> result = add(new byte[10], 11);

        List<ToNode> frames = fetchAll(announced().get(0));

        assertThat(frames).noneMatch(ToNode::hasEnd);
        assertThat(frames.get(frames.size() - 1).getGoodbye().getDetail()).endsWith("after 10 of 11 bytes");
        assertThat(result).isCompletedExceptionally();
    }

    @Test
    void shouldReturnLargeBufferWhenNodeDisconnectsDuringWrite() throws IOException {
        // More fetches than buffers, so that the last ones would get none after a leak.
        for (int i = 0; i <= TransferBuffers.MAX_LARGE; i++) {
            CompletableFuture<Void> result = add(new byte[1 << 20], 1 << 20);
            ByteArrayEndPoint stalled = new ByteArrayEndPoint(new byte[0], 16);
            NodeConnection connection = connection(stalled);
            offers.fetch(announced().get(0).getId(), connection);
            assertThat(result).isNotDone();
            assertThat(CodedInputStream.newInstance(BufferUtil.toArray(stalled.getOutput()))
                            .readRawVarint32())
                    .isGreaterThan(TransferBuffers.LARGE_BYTES / 2);

            stalled.close(new IOException("reset"));
        }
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
