package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LimitedExecutor;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.messages.LargeSnapshot;
import dev.rafthttp.sidecar.messages.Outgoing;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import dev.rafthttp.spi.FileSnapshotStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/** Sends the snapshots that the node posts, and limits how many are pending. Thread-safe. */
public final class OutgoingSnapshots implements LargeSnapshot.Factory {
    private final RaftTransport transport;
    private final Outgoing outgoing;
    private final SnapshotEvents events;
    private final SpoolSpace spools;
    private final SourceDirectory sources;
    private final int maxPending;
    private final int maxPostBytes;
    private final Executor executor;

    /** Loads snapshots into memory for peers that do not support uploads. Loads only one snapshot at a time. */
    private final Executor loader;

    /** Guarded by this. */
    private final Map<SnapshotEvents.Sending, Pending> pending = new HashMap<>();

    /** @param abort fails the node's request if it is still open */
    private record Pending(MemberId peer, BiConsumer<String, String> abort) {}

    /**
     * @param store provides the directory and quota for spool files
     * @param maxPending the limit on pending snapshots across all peers, since each holds a connection or a file. A
     *     peer's first snapshot is exempt
     * @param maxPostBytes the size limit of a message that is not sent as an upload
     */
    public OutgoingSnapshots(
            RaftTransport transport,
            Outgoing outgoing,
            SnapshotEvents events,
            FileSnapshotStore store,
            SourceDirectory sources,
            int maxPending,
            int maxPostBytes,
            Executor executor) {
        this.transport = transport;
        this.outgoing = outgoing;
        this.events = events;
        this.spools = new SpoolSpace(store);
        this.sources = sources;
        this.maxPending = maxPending;
        this.maxPostBytes = maxPostBytes;
        this.executor = executor;
        this.loader = new LimitedExecutor(executor, 1);
    }

    /** Handles a {@code POST /v1/snapshots} request. */
    void post(Request request, Response response, Callback callback) {

        new SnapshotPost(request, response, callback, outgoing, (routed, post) -> {
                    if (isValid(routed, post)) {
                        send(routed, post);
                    }
                })
                .start();
    }

    /** Validates the message, and rejects the post if it is invalid. */
    private boolean isValid(RoutedMessage routed, SnapshotPost post) {
        Message message = routed.message();
        if (message.getType() != MessageType.MsgSnap || !message.hasSnapshot()) {
            post.reject(
                    HttpStatus.BAD_REQUEST_400,
                    message.getType() == MessageType.MsgSnap
                            ? "cannot send snapshot: MsgSnap is missing the snapshot field"
                            : "cannot send snapshot: message type is " + MessageText.type(message) + ", not MsgSnap");
            return false;
        }
        DropReason reason = outgoing.check(routed);
        if (reason != null) {
            post.reject(
                    reason == DropReason.UNKNOWN_PEER ? HttpStatus.NOT_FOUND_404 : HttpStatus.BAD_REQUEST_400,
                    "cannot send snapshot from " + Long.toHexString(routed.from()) + " to "
                            + Long.toHexString(routed.to()) + " (" + reason.label() + "): "
                            + outgoing.explain(reason, routed));
        }
        return reason == null;
    }

    private void send(RoutedMessage routed, SnapshotPost post) {
        if (outgoing.isClosing()) {
            post.rejectUnavailable("cannot send snapshot: the sidecar is shutting down");
            return;
        }
        Envelope snapshot = routed.toEnvelope();
        Optional<SnapshotSource> file = post.file().map(sources::open);
        SnapshotEvents.Sending progress =
                admit(snapshot, file.orElse(post.data()).size(), post::fail);
        if (progress == null) {
            file.ifPresent(IO::close);
            post.rejectUnavailable("too many pending snapshots (limit " + maxPending + ")");
            return;
        }
        SnapshotSource data = file.orElseGet(() -> new Spool(post.data(), spools, executor, size -> {
            progress.setTotal(size);
            post.accept(progress.id());
        }));
        if (file.isPresent()) {
            post.accept(progress.id());
        }
        try {
            outgoing.sending(routed);
            transport.sendSnapshot(snapshot, data).whenComplete((done, failure) -> onComplete(progress, failure));
        } catch (RuntimeException | Error e) {
            IO.close(data);
            onComplete(progress, e);
        }
    }

    @Override
    public LargeSnapshot create(long bytes) {
        return new InlineSnapshot(new SpooledMessage(spools, bytes));
    }

    /** A MsgSnap that the node sent through {@code /v1/messages}. */
    private final class InlineSnapshot implements LargeSnapshot {
        private final SpooledMessage spooled;

        InlineSnapshot(SpooledMessage spooled) {
            this.spooled = spooled;
        }

        @Override
        public void append(ByteBuffer bytes) {
            spooled.append(bytes);
        }

        @Override
        public Message parse() throws IOException {
            return spooled.parse(NodeFrames.LARGE_BYTES);
        }

        @Override
        public boolean send(RoutedMessage routed) {
            if (outgoing.isLostToFault(routed)) {
                close();
                return true;
            }
            SnapshotSource data = spooled.data();
            SnapshotEvents.Sending progress = admit(routed.toEnvelope(), data.size(), (id, reason) -> {});
            if (progress == null) {
                close();
                outgoing.unsent()
                        .add(DropReason.QUEUE_FULL, routed, "too many pending snapshots (limit " + maxPending + ")");
                return false;
            }
            transport.sendInlineSnapshot(routed.toEnvelope(), data).whenComplete((uploaded, failure) -> {
                if (failure == null && !uploaded) {
                    loader.execute(() -> sendAsMessage(routed, progress));
                } else {
                    close();
                    onComplete(progress, failure);
                }
            });
            outgoing.sending(routed);
            return true;
        }

        private void sendAsMessage(RoutedMessage routed, SnapshotEvents.Sending progress) {
            try {
                if (spooled.bytes() > maxPostBytes) {
                    outgoing.unsent()
                            .add(
                                    DropReason.TOO_LARGE,
                                    routed,
                                    "MsgSnap of " + spooled.bytes() + " bytes exceeds the limit of " + maxPostBytes
                                            + " bytes for non-sidecar peers;"
                                            + " send the data separately with POST /v1/snapshots");
                } else {
                    Message.Builder message = routed.message().toBuilder();
                    message.getSnapshotBuilder().setData(spooled.readData());
                    transport.send(new Envelope(new MemberId(routed.to()), routed.group(), message.build()));
                }
            } catch (IOException e) {
                outgoing.unsent()
                        .add(DropReason.SPOOL_FAILED, routed, "cannot read the spooled snapshot: " + Failures.brief(e));
            } finally {
                close();
                progress.withdrawn();
                remove(progress);
            }
        }

        @Override
        public void close() {
            spooled.close();
        }
    }

    /** Registers a pending snapshot and returns its progress tracker, or null if too many snapshots are pending. */
    private synchronized SnapshotEvents.@Nullable Sending admit(
            Envelope snapshot, long size, BiConsumer<String, String> abort) {
        if (pending.size() >= maxPending
                && pending.values().stream().anyMatch(other -> other.peer.equals(snapshot.peer()))) {
            return null;
        }
        SnapshotEvents.Sending progress = events.begin(snapshot, size);
        pending.put(progress, new Pending(snapshot.peer(), abort));
        return progress;
    }

    private void onComplete(SnapshotEvents.Sending progress, @Nullable Throwable failure) {
        if (failure == null) {
            progress.finished();
        } else {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            String reason =
                    String.valueOf(Objects.requireNonNullElse(cause, failure).getMessage());
            progress.failed(reason);
            find(progress).abort.accept(progress.id(), reason);
        }
        remove(progress);
    }

    private synchronized Pending find(SnapshotEvents.Sending progress) {
        return Objects.requireNonNull(pending.get(progress));
    }

    private synchronized void remove(SnapshotEvents.Sending progress) {
        pending.remove(progress);
    }

    /** Returns the number of snapshots that are queued or being sent. */
    public synchronized int inFlight() {
        return pending.size();
    }

    /**
     * Fails all pending snapshots. Call this before closing the transport, because the transport would report the
     * failures too late for the node to receive them.
     */
    public void abortAll() {
        String reason = "the shutdown grace period (--shutdown-grace) expired";
        Map<SnapshotEvents.Sending, Pending> all;
        synchronized (this) {
            all = Map.copyOf(pending);
        }
        all.forEach((progress, each) -> {
            progress.abort(reason);
            each.abort.accept(progress.id(), reason);
        });
    }
}
