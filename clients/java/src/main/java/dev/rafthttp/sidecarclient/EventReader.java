package dev.rafthttp.sidecarclient;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.util.RateLimitedLogger;
import java.io.IOException;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates a session's events into Raft callbacks, log lines and listener calls. Only one thread may read events. */
final class EventReader {
    private static final Logger LOG = LoggerFactory.getLogger(EventReader.class);

    private final RateLimitedLogger dropLog = new RateLimitedLogger(EventReader.class);
    private final RateLimitedLogger snapshotLog = new RateLimitedLogger(EventReader.class);
    private final Reports reports;
    private final PendingSnapshots snapshots;
    private final Consumer<SnapshotEvent> progress;
    private final Runnable draining;
    private final Set<MemberId> active = ConcurrentHashMap.newKeySet();

    EventReader(Reports reports, PendingSnapshots snapshots, Consumer<SnapshotEvent> progress, Runnable draining) {
        this.reports = reports;
        this.snapshots = snapshots;
        this.progress = progress;
        this.draining = draining;
    }

    /**
     * Returns the thread-safe set of active peers. The caller initializes it from the sidecar's status before reading
     * events.
     */
    Set<MemberId> active() {
        return active;
    }

    /**
     * Handles events until the end of the stream.
     *
     * @throws IOException if reading fails or events were missed. The session must then be restarted, because the
     *     missed events may have described dropped messages or snapshot results
     */
    void read(ServerSentEvents events) throws IOException {
        for (Optional<ServerSentEvents.Event> next = events.next(); next.isPresent(); next = events.next()) {
            ServerSentEvents.Event event = next.get();
            if (event.name().equals("missed")) {
                throw new IOException("missed sidecar events: " + event.data());
            }
            try {
                handle(event.name(), JsonParser.parseString(event.data()).getAsJsonObject());
            } catch (RuntimeException failure) {
                LOG.warn("failed to handle event {}: {}", event.name(), event.data(), failure);
            }
        }
    }

    private void handle(String name, JsonObject data) {
        switch (name) {
            case "unreachable" -> reports.unreachable(peer(data));
            case "groups-dropped" -> groupsDropped(data);
            case "snapshot-status" -> snapshotStatus(data);
            case "message-dropped" -> {
                if (data.has("error")) {
                    dropLog.warn("the sidecar dropped a message: {}", text(data, "error"));
                }
            }
            case "snapshot-progress" -> progress.accept(SnapshotEvent.of(true, data));
            case "snapshot-receiving" -> progress.accept(SnapshotEvent.of(false, data));
            case "draining" -> draining.run();
            case "peer-active" -> active.add(peer(data));
            case "peer-inactive" -> active.remove(peer(data));
            case "member-removed" ->
                reports.removed(
                        new RemovedMemberException(MemberId.parse(text(data, "reportedBy")), text(data, "reason")));
            default -> LOG.debug("event {}: {}", name, data);
        }
    }

    private void groupsDropped(JsonObject data) {
        DropReason reason = DropReason.valueOf(text(data, "reason").toUpperCase(Locale.ROOT));
        data.getAsJsonArray("groups")
                .forEach(
                        group -> reports.groupDropped(peer(data), Long.parseUnsignedLong(group.getAsString()), reason));
    }

    private void snapshotStatus(JsonObject data) {
        SnapshotStatus status = SnapshotStatus.valueOf(text(data, "status").toUpperCase(Locale.ROOT));
        MemberId peer = peer(data);
        long group = data.has("group") ? Long.parseUnsignedLong(text(data, "group")) : Envelope.NO_GROUP;
        long replica = data.has("replica") ? Long.parseUnsignedLong(text(data, "replica")) : peer.value();
        if (data.has("error")) {
            snapshotLog.warn("snapshot to peer {} failed: {}", peer, text(data, "error"));
        }
        snapshots.complete(new PendingSnapshots.Replica(peer, group, replica), status);
    }

    private static MemberId peer(JsonObject data) {
        return MemberId.parse(text(data, "peer"));
    }

    private static String text(JsonObject data, String field) {
        if (!data.has(field)) {
            throw new IllegalArgumentException("missing field " + field);
        }
        return data.get(field).getAsString();
    }
}
