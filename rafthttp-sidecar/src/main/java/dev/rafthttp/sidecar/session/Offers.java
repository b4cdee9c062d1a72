package dev.rafthttp.sidecar.session;

import static dev.rafthttp.sidecar.session.ToNodeEncoder.MARGIN_BYTES;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Envelope;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.SnapshotOffer;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.eclipse.jetty.util.IO;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * The received snapshots that wait for the node of one session. Each is announced on the session and fetched on a
 * connection of its own. Its sender waits until the node has accepted or rejected it, and the offer is withdrawn if
 * the sender disconnects. Thread-safe.
 */
final class Offers {
    /** The maximum number of offers. Each can hold a file and a connection. */
    static final int MAX_OFFERS = Math.max(1, ApiSettings.MAX_CONNECTIONS / 4);

    /** How long the node has to start a fetch. The limit covers a node that cannot connect. */
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final String WITHDRAWN = "the sender has stopped waiting for the snapshot";

    private final NodeConnection session;
    private final Executor disk;
    private final Scheduler scheduler;

    // The lock is not held while a stage completes.
    @GuardedBy("this") private final Map<Long, Offer> offers = new HashMap<>();

    @GuardedBy("this") private final Set<Offer> unannounced = new LinkedHashSet<>();

    @GuardedBy("this") private long lastId;

    @GuardedBy("this") private boolean closed;

    /** @param disk reads and closes the data */
    Offers(NodeConnection session, Executor disk, Scheduler scheduler) {
        this.session = session;
        this.disk = disk;
        this.scheduler = scheduler;
    }

    /**
     * Offers a snapshot to the node.
     *
     * @param data data of a known size that can be read into a direct buffer. It is closed when the stage completes
     * @param inline whether the data belongs in the message's {@code snapshot.data}
     * @return a stage that completes when the node has accepted the snapshot
     */
    CompletionStage<Void> add(Envelope snapshot, SnapshotSource data, boolean inline) {
        Offer offer;
        Exception rejection = null;
        synchronized (this) {
            offer = new Offer(++lastId, snapshot, data, inline);
            if (closed) {
                rejection = Session.detached();
            } else if (offers.size() >= MAX_OFFERS) {
                rejection = new IOException("too many snapshots are waiting for the node (limit " + MAX_OFFERS + ")");
            } else {
                offers.put(offer.id, offer);
                unannounced.add(offer);
            }
        }
        Scheduler.Task timer = scheduler.schedule(offer::expire, TIMEOUT);
        // The transport deletes the file on the thread that completes the stage, so that must be a disk thread.
        CompletionStage<Void> result = offer.result
                .whenComplete((accepted, failure) -> {
                    timer.cancel();
                    remove(offer);
                })
                .whenCompleteAsync((accepted, failure) -> IO.close(data), disk);
        if (rejection != null) {
            offer.result.completeExceptionally(rejection);
        }
        data.cancelWith(() -> offer.fail(WITHDRAWN));
        session.signal();
        return result;
    }

    private synchronized void remove(Offer offer) {
        offers.remove(offer.id);
        unannounced.remove(offer);
    }

    /** Passes the offers that the node has not seen to a consumer, which is called with the lock held. */
    synchronized void drainTo(Consumer<SnapshotOffer> consumer) {
        unannounced.forEach(offer -> consumer.accept(offer.announcement()));
        unannounced.clear();
    }

    /** Serves a fetch, or ends its connection if the offer is unknown, has expired or is being fetched. */
    void fetch(long id, NodeConnection connection) {
        Offer offer;
        synchronized (this) {
            offer = offers.get(id);
        }
        if (offer != null && offer.isClaimed.compareAndSet(false, true)) {
            connection.switchTo(new Fetch(offer, connection));
            offer.data.cancelWith(() -> connection.goodbye(Goodbye.Reason.REASON_UNSPECIFIED, WITHDRAWN));
        } else {
            connection.goodbye(
                    Goodbye.Reason.REASON_UNSPECIFIED,
                    "cannot fetch snapshot " + Long.toUnsignedString(id) + ": the offer is unknown or has expired");
        }
    }

    synchronized int size() {
        return offers.size();
    }

    /** Fails the current offers and all later ones. */
    void close() {
        List<Offer> all;
        synchronized (this) {
            closed = true;
            all = List.copyOf(offers.values());
        }
        all.forEach(offer -> offer.result.completeExceptionally(Session.detached()));
    }

    private static final class Offer {
        private final long id;
        private final Envelope snapshot;
        private final SnapshotSource data;
        private final boolean inline;
        private final CompletableFuture<Void> result = new CompletableFuture<>();

        /** Set by the fetch or by the timer, whichever is first. */
        private final AtomicBoolean isClaimed = new AtomicBoolean();

        Offer(long id, Envelope snapshot, SnapshotSource data, boolean inline) {
            this.id = id;
            this.snapshot = snapshot;
            this.data = data;
            this.inline = inline;
        }

        SnapshotOffer announcement() {
            return SnapshotOffer.newBuilder()
                    .setId(id)
                    .setMessage(RaftMessage.newBuilder()
                            .setMember(snapshot.peer().value())
                            .setGroup(snapshot.group())
                            .setRaftpb(snapshot.message().toByteString()))
                    .setInline(inline)
                    .setSize(data.size())
                    .build();
        }

        void expire() {
            if (isClaimed.compareAndSet(false, true)) {
                fail("the node did not fetch the snapshot within " + TIMEOUT.toSeconds() + " s");
            }
        }

        void fail(String error) {
            result.completeExceptionally(new IOException(error));
        }
    }

    /** Writes the data of one offer, and reads the node's result. */
    private final class Fetch implements NodeConnection.Exchange, NodeConnection.Output {
        private final Offer offer;
        private final NodeConnection connection;

        // Accessed only by the writing thread.
        private long position;
        private boolean isWritten;
        private TransferBuffers.@Nullable Loan loan;
        private @Nullable ByteBuffer frames;

        Fetch(Offer offer, NodeConnection connection) {
            this.offer = offer;
            this.connection = connection;
        }

        @Override
        public Executor executor() {
            return disk;
        }

        @Override
        public NodeConnection.@Nullable Output poll() {
            return isWritten ? null : this;
        }

        @Override
        public boolean isSlow() {
            return true;
        }

        /** Reads the next chunk, and builds its frame around it. The End frame shares a write with the last chunk. */
        @Override
        public void encode(FrameBuffer out) {
            long left = offer.data.size() - position;
            TransferBuffers.Loan lent = TransferBuffers.OF_PROCESS.lend(left + 2 * MARGIN_BYTES);
            loan = lent;
            ByteBuffer buffer = lent.buffer().clear();
            ByteBuffer data = buffer.slice(MARGIN_BYTES, (int) Math.min(left, buffer.capacity() - 2 * MARGIN_BYTES));
            try {
                if (left > 0 && offer.data.read(position, data) < 0) {
                    throw new EOFException("it ends after " + position + " of " + offer.data.size() + " bytes");
                }
            } catch (IOException e) {
                connection.goodbye(
                        Goodbye.Reason.REASON_UNSPECIFIED, "cannot read the snapshot data: " + Failures.brief(e));
                return;
            }
            position += data.position();
            isWritten = position == offer.data.size();
            frames = ToNodeEncoder.frameChunk(buffer, data.position(), isWritten);
        }

        @Override
        public @Nullable ByteBuffer next(FrameBuffer encoded) {
            ByteBuffer next = frames;
            frames = null;
            return next;
        }

        @Override
        public void onComplete(boolean written) {
            if (loan != null) {
                loan.close();
                loan = null;
            }
            if (written && isWritten) {
                // Free the disk space or the memory now, because the node may take hours to respond.
                disk.execute(() -> IO.close(offer.data));
            }
        }

        @Override
        public void onFrame(FromNode frame) throws ProtocolException {
            switch (frame.getFrameCase()) {
                case RESULT -> {
                    String error = frame.getResult().getError();
                    if (error.isEmpty()) {
                        offer.result.complete(null);
                    } else {
                        offer.fail("the node rejected the snapshot: " + Outgoing.shortened(error));
                    }
                    connection.close();
                }
                case PING, FRAME_NOT_SET -> {}
                default -> throw NodeConnection.unexpected(frame, "result");
            }
        }

        @Override
        public void onEnd(String reason) {
            offer.fail("the node did not accept the snapshot: " + reason);
        }
    }
}
