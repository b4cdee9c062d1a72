package dev.rafthttp.sidecar.events;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.gson.JsonObject;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.member.SendFailures;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.log.Log;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.sidecar.peers.MemberNames;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Publishes and logs the progress of incoming and outgoing snapshots. Thread-safe; no method blocks. */
public final class SnapshotEvents implements TransportListener {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotEvents.class);

    private static final String PROGRESS = "snapshot-progress";

    private final RateLimitedLogger failureLog = new RateLimitedLogger(SnapshotEvents.class);
    private final MemberNames names;
    private final SendFailures failures;
    private final MemberId member;
    private final RaftObserver raft;
    private final EventLog.Buffer running;
    private final EventLog.Buffer ended;

    public SnapshotEvents(EventLog log, RaftObserver raft, MemberId member, MemberNames names, SendFailures failures) {
        this.raft = raft;
        this.member = member;
        this.names = names;
        this.failures = failures;
        running = log.newLatestOnlyBuffer();
        ended = log.newBuffer();
    }

    @Override
    public PeerListener forPeer(MemberId peer) {
        return new InternalListener() {
            @Override
            public void onEvent(PeerEvent event) {}

            @Override
            public void onEvent(InternalEvent event) {
                if (event instanceof InternalEvent.SnapshotProgressed snapshot
                        && !snapshot.progress().outbound()) {
                    SnapshotProgress progress = snapshot.progress();
                    running.add(
                            "snapshot-receiving",
                            peer + MessageText.ofGroup(progress.group()),
                            running(id(peer, progress), peer, progress, progress.totalBytes()));
                }
            }
        };
    }

    /** Returns PEER-TERM-INDEX, or PEER-GROUP-TERM-INDEX in a group. */
    private static String id(MemberId peer, SnapshotProgress progress) {
        return peer
                + Documents.group(progress.group()).map(group -> "-" + group).orElse("") + "-"
                + Long.toUnsignedString(progress.term()) + "-" + Long.toUnsignedString(progress.index());
    }

    /** Returns the fields common to all progress events. */
    private static JsonObject counts(String id, MemberId peer, SnapshotProgress progress, OptionalLong total) {
        JsonObject data = new JsonObject();
        data.addProperty("id", id);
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

    /** Logs a snapshot whose message is invalid. */
    public void rejected(String error) {
        failureLog.warn("rejected a snapshot from the node: {}", error);
    }

    /**
     * Starts tracking an outgoing snapshot.
     *
     * @param dataBytes the data size, or -1 if unknown
     */
    public Sending begin(Envelope snapshot, long dataBytes) {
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
        return started;
    }

    /**
     * Publishes the events of one outgoing snapshot. The methods are synchronized, so that no progress event is
     * published after the final event.
     */
    public final class Sending {
        private final String id;
        private final Envelope snapshot;
        private final MemberId peer;

        /** Ends the listing in the status, which the transport continues. */
        private final Runnable unlist;

        /**
         * The size of the snapshot data in bytes. Unlike the total that the transport reports, this excludes the size
         * of the MsgSnap itself.
         */
        @GuardedBy("this") private OptionalLong total;

        @GuardedBy("this") private SnapshotProgress last;

        @GuardedBy("this") private boolean isDone;

        @GuardedBy("this") private boolean isWithTransport;

        private Sending(Envelope snapshot, SnapshotProgress queued) {
            this.snapshot = snapshot;
            peer = snapshot.peer();
            id = SnapshotEvents.id(peer, queued);
            total = queued.totalBytes();
            last = queued;
            unlist = raft.snapshotPending(member, peer, queued);
        }

        /** Publishes the progress that the transport reports. */
        public synchronized void update(SnapshotProgress progress) {
            if (!isDone) {
                last = progress;
                JsonObject data = running(id, peer, progress, total);
                data.addProperty("state", "sending");
                running.add(PROGRESS, id, data);
            }
        }

        /** Sets the data size once the node has sent all data, which is then passed to the transport. */
        public synchronized void setTotal(long dataBytes) {
            total = OptionalLong.of(dataBytes);
            isWithTransport = true;
            unlist.run();
        }

        /**
         * Publishes the result. Call once.
         *
         * @param error the cause of the failure, or the empty string
         */
        public synchronized void end(String error) {
            isDone = true;
            if (!isWithTransport) {
                raft.snapshotFailed(member, snapshot, error);
                unlist.run();
            }
            long group = snapshot.group();
            String what = "snapshot to peer " + names.displayName(peer) + MessageText.ofGroup(group);
            JsonObject data = counts(id, peer, last, total);
            if (error.isEmpty()) {
                total.ifPresent(bytes -> data.addProperty("bytes", bytes));
                Log.at(group == Envelope.NO_GROUP ? Level.INFO : Level.DEBUG, LOG, "{} was delivered", what);
            } else {
                data.addProperty("error", error);
                failureLog.warn("{} failed: {}", what, error);
            }
            data.addProperty("state", error.isEmpty() ? "finished" : "failed");
            running.forget(id);
            failures.snapshotEnded(peer, group, error);
            ended.add(PROGRESS, data);
        }
    }
}
