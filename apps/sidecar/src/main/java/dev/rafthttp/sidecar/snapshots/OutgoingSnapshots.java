package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.messages.Outgoing;
import dev.rafthttp.spi.FileSnapshotStore;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/** Sends the snapshots that the node posts, and limits how many are pending. Any thread. */
public final class OutgoingSnapshots {
    private final RaftTransport transport;
    private final Outgoing outgoing;
    private final SnapshotEvents events;
    private final SpoolSpace spools;
    private final SourceDirectory sources;
    private final int maxPending;

    /** Guarded by this. */
    private final Map<SnapshotPost, Pending> pending = new HashMap<>();

    private record Pending(MemberId peer, SnapshotEvents.Sending events) {}

    /**
     * @param store whose directory and quota the spool files use
     * @param maxPending of all peers together; each holds a connection or a file. A peer that has none is exempt
     */
    public OutgoingSnapshots(
            RaftTransport transport,
            Outgoing outgoing,
            SnapshotEvents events,
            FileSnapshotStore store,
            SourceDirectory sources,
            int maxPending) {
        this.transport = transport;
        this.outgoing = outgoing;
        this.events = events;
        this.spools = new SpoolSpace(store);
        this.sources = sources;
        this.maxPending = maxPending;
    }

    /** Handles a {@code POST /v1/snapshots}. */
    void post(Request request, Response response, Callback callback) {
        Executor executor = request.getComponents().getExecutor();
        new SnapshotPost(request, response, callback, outgoing, (routed, post) -> {
                    if (isValid(routed, post)) {
                        send(routed, post, executor);
                    }
                })
                .start();
    }

    /** Rejects the post if it is not. */
    private boolean isValid(RoutedMessage routed, SnapshotPost post) {
        Message message = routed.message();
        if (message.getType() != MessageType.MsgSnap || !message.hasSnapshot()) {
            post.reject(
                    HttpStatus.BAD_REQUEST_400,
                    "the message at offset 0 is a " + MessageText.type(message)
                            + ": expected a MsgSnap with a snapshot");
            return false;
        }
        DropReason reason = outgoing.check(routed);
        if (reason != null) {
            post.reject(
                    reason == DropReason.UNKNOWN_PEER ? HttpStatus.NOT_FOUND_404 : HttpStatus.BAD_REQUEST_400,
                    "the message at offset 0 is from " + Long.toHexString(routed.from()) + " to "
                            + Long.toHexString(routed.to()) + ": " + reason.label()
                            + ", expected this member as the sender, and one of GET /v1/peers as the recipient");
        }
        return reason == null;
    }

    private void send(RoutedMessage routed, SnapshotPost post, Executor executor) {
        if (outgoing.isClosing()) {
            post.busy("the sidecar is closing, and takes no more snapshots");
            return;
        }
        Envelope snapshot = routed.toEnvelope();
        Optional<SnapshotSource> file = post.file().map(sources::open);
        SnapshotEvents.Sending progress =
                admit(post, snapshot, file.orElse(post.data()).size());
        if (progress == null) {
            file.ifPresent(IO::close);
            post.busy(maxPending + " snapshots are already pending, which is the limit");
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
            transport.sendSnapshot(snapshot, data).whenComplete((done, failure) -> ended(post, progress, failure));
        } catch (RuntimeException | Error e) {
            IO.close(data);
            ended(post, progress, e);
        }
    }

    /** Null if too many are pending. */
    private synchronized SnapshotEvents.@Nullable Sending admit(SnapshotPost post, Envelope snapshot, long size) {
        if (pending.size() >= maxPending
                && pending.values().stream().anyMatch(other -> other.peer.equals(snapshot.peer()))) {
            return null;
        }
        SnapshotEvents.Sending progress = events.begin(snapshot, size);
        pending.put(post, new Pending(snapshot.peer(), progress));
        return progress;
    }

    private void ended(SnapshotPost post, SnapshotEvents.Sending progress, @Nullable Throwable failure) {
        if (failure == null) {
            progress.finished();
        } else {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            String reason =
                    String.valueOf(Objects.requireNonNullElse(cause, failure).getMessage());
            progress.failed(reason);
            post.fail(progress.id(), reason);
        }
        synchronized (this) {
            pending.remove(post);
        }
    }

    /** How many snapshots of the node are queued or being sent. */
    public synchronized int inFlight() {
        return pending.size();
    }

    /** Reports all pending snapshots as failed, before the transport is closed, which would report them too late. */
    public void giveUp() {
        String reason = "the sidecar is stopping, and the snapshot was not sent within --shutdown-grace";
        Map<SnapshotPost, Pending> all;
        synchronized (this) {
            all = Map.copyOf(pending);
        }
        all.forEach((post, each) -> {
            each.events.givenUp(reason);
            post.fail(each.events.id(), reason);
        });
    }
}
