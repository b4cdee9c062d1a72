package dev.rafthttp.sidecar.snapshots;

import com.google.gson.JsonObject;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.sidecar.messages.NodeEvents;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Publishes the progress of incoming and outgoing snapshots to the node. Thread-safe; no method blocks. */
public final class SnapshotEvents implements TransportListener {
    private final NodeEvents events;

    /** Outgoing snapshots, in send order. */
    private final Collection<Sending> sending = new ConcurrentLinkedQueue<>();

    public SnapshotEvents(NodeEvents events) {
        this.events = events;
    }

    @Override
    public PeerListener forPeer(MemberId peer) {
        return new PeerListener() {
            private volatile @Nullable Supplier<PeerStatus> status;

            @Override
            public void started(Supplier<PeerStatus> supplier) {
                status = supplier;
            }

            @Override
            public void snapshotProgress(SnapshotProgress progress) {
                String id = id(peer, progress);
                if (progress.outbound()) {
                    sending.stream()
                            .filter(each -> each.id.equals(id))
                            .findFirst()
                            .ifPresent(each -> each.update(progress));
                } else {
                    events.snapshotReceiving(
                            peer, progress.group(), running(id, peer, progress, progress.totalBytes()));
                }
            }

            // Publishes progress immediately, so that the final event includes all retries.
            @Override
            public void snapshotRetried(Direction direction, SnapshotProgress.RetryReason reason) {
                Supplier<PeerStatus> known = status;
                if (known != null && direction == Direction.OUTBOUND) {
                    known.get().snapshots().stream()
                            .filter(each -> each.outbound() && each.retries().containsKey(reason))
                            .forEach(this::snapshotProgress);
                }
            }
        };
    }

    private static String id(MemberId peer, SnapshotProgress progress) {
        return SnapshotIds.of(peer, new FileSnapshotStore.Key(progress.group(), progress.term(), progress.index()));
    }

    /** Returns the fields common to all progress events. */
    private static JsonObject counts(String id, MemberId peer, SnapshotProgress progress, OptionalLong total) {
        JsonObject data = SnapshotIds.json(id);
        data.addProperty("peer", peer.toString());
        Documents.group(progress.group()).ifPresent(group -> data.addProperty("group", group));
        data.addProperty("bytes", Math.min(progress.bytes(), total.orElse(Long.MAX_VALUE)));
        total.ifPresent(bytes -> data.addProperty("totalBytes", bytes));
        JsonObject retries = new JsonObject();
        progress.retries().forEach((reason, count) -> retries.addProperty(reason.label(), count));
        data.add("retries", retries);
        progress.lastError().ifPresent(error -> data.addProperty("lastError", error));
        return data;
    }

    private static JsonObject running(String id, MemberId peer, SnapshotProgress progress, OptionalLong total) {
        JsonObject data = counts(id, peer, progress, total);
        data.addProperty("phase", progress.state().label());
        data.addProperty("bytesPerSecond", progress.bytesPerSecond());
        if (total.isPresent() && progress.bytesPerSecond() > 0) {
            long left = Math.max(0, total.getAsLong() - progress.bytes());
            data.addProperty("remainingSeconds", Math.round(1e3 * left / progress.bytesPerSecond()) / 1e3);
        }
        return data;
    }

    /**
     * Starts tracking an outgoing snapshot.
     *
     * @param dataBytes the data size, or -1 if unknown
     */
    Sending begin(Envelope snapshot, long dataBytes) {
        SnapshotMetadata metadata = snapshot.message().getSnapshot().getMetadata();
        SnapshotProgress queued = new SnapshotProgress(
                true,
                snapshot.group(),
                metadata.getTerm(),
                metadata.getIndex(),
                SnapshotProgress.State.QUEUED,
                0,
                dataBytes < 0 ? OptionalLong.empty() : OptionalLong.of(dataBytes),
                0,
                Map.of(),
                Optional.empty());
        Sending started = new Sending(snapshot, queued);
        started.update(queued);
        sending.add(started);
        return started;
    }

    /**
     * Publishes the events of one outgoing snapshot. The methods are synchronized, so that no progress event is
     * published after the final event.
     */
    final class Sending {
        private final String id;
        private final Envelope snapshot;
        private final MemberId peer;

        /**
         * The size of the snapshot data in bytes. Unlike the total that the transport reports, this excludes the size
         * of the MsgSnap itself.
         */
        private OptionalLong total;

        private SnapshotProgress last;
        private boolean isDone;

        private Sending(Envelope snapshot, SnapshotProgress queued) {
            this.snapshot = snapshot;
            peer = snapshot.peer();
            id = SnapshotEvents.id(peer, queued);
            total = queued.totalBytes();
            last = queued;
        }

        String id() {
            return id;
        }

        private synchronized void update(SnapshotProgress progress) {
            if (!isDone) {
                last = progress;
                JsonObject data = running(id, peer, progress, total);
                data.addProperty("state", "sending");
                events.snapshotSending(id, data);
            }
        }

        /** Sets the data size once the request body has been read completely. */
        synchronized void setTotal(long dataBytes) {
            total = OptionalLong.of(dataBytes);
        }

        synchronized void finished() {
            JsonObject data = counts(id, peer, last, total);
            total.ifPresent(bytes -> data.addProperty("bytes", bytes));
            end("finished", data);
        }

        /** Stops publishing progress, because the snapshot is sent as an ordinary message instead. */
        synchronized void withdrawn() {
            isDone = true;
            sending.remove(this);
            events.snapshotWithdrawn(id);
        }

        synchronized void failed(String reason) {
            JsonObject data = counts(id, peer, last, total);
            data.addProperty("error", reason);
            end("failed", data);
        }

        /** Fails the snapshot, and reports the failure to Raft on behalf of the transport. */
        synchronized void abort(String reason) {
            if (!isDone) {
                events.snapshot(snapshot, SnapshotStatus.FAILURE, Optional.of(reason));
                failed(reason);
            }
        }

        private void end(String state, JsonObject data) {
            if (!isDone) {
                isDone = true;
                sending.remove(this);
                data.addProperty("state", state);
                events.snapshotEnded(id, data);
            }
        }
    }
}
