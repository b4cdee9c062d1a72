package dev.rafthttp.sidecarclient;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the sidecar's events, in one long {@code GET /v1/events}. They say which peers can be reached; without a
 * connection, none counts as reachable.
 */
final class SidecarEvents implements LongRequest.Attempt {
    private static final Logger LOG = LoggerFactory.getLogger(SidecarEvents.class);

    private static final String PATH = "/v1/events";
    private static final String LAST_EVENT_ID = "Last-Event-ID";

    private final OwnSidecar sidecar;
    private final GroupReports groups;
    private final RaftCallback callback;
    private final Consumer<SnapshotEvent> progress;
    private final Runnable draining;
    private final Set<MemberId> active = ConcurrentHashMap.newKeySet();

    // Owned by the request's thread.
    private @Nullable String lastId;
    private @Nullable String run;

    /** @param callback told on the request's thread */
    SidecarEvents(
            OwnSidecar sidecar,
            GroupReports groups,
            RaftCallback callback,
            Consumer<SnapshotEvent> progress,
            Runnable draining) {
        this.sidecar = sidecar;
        this.groups = groups;
        this.callback = callback;
        this.progress = progress;
        this.draining = draining;
    }

    /** Whether the sidecar reaches a peer. Any thread. */
    boolean isReachable(MemberId peer) {
        return active.contains(peer);
    }

    @Override
    public void run(Runnable connected) throws IOException, InterruptedException, WrongSidecarException {
        Map<String, String> headers = lastId == null ? Map.of() : Map.of(LAST_EVENT_ID, lastId);
        try (InputStream response = sidecar.http().get(PATH, headers)) {
            // The status is read after the events have begun, so that no change between the two is missed.
            active.addAll(sidecar.status().active());
            connected.run();
            ServerSentEvents events = new ServerSentEvents(response);
            for (Optional<ServerSentEvents.Event> event = events.next(); event.isPresent(); event = events.next()) {
                happened(event.get());
            }
        } finally {
            active.clear();
        }
        throw new EOFException("the sidecar ended its response");
    }

    private void happened(ServerSentEvents.Event event) {
        event.id().ifPresent(id -> lastId = id);
        try {
            tell(event.name(), JsonParser.parseString(event.data()).getAsJsonObject());
        } catch (RuntimeException failure) {
            LOG.warn("event {} with {} cannot be taken", event.name(), event.data(), failure);
        }
    }

    private void tell(String name, JsonObject data) {
        switch (name) {
            case "run" -> began(text(data, "run"));
            case "unreachable" -> callback.reportUnreachable(peer(data));
            case "groups-dropped" -> dropped(data);
            case "snapshot-status" -> snapshotEnded(data);
            case "missed" -> groups.eventsLost();
            case "snapshot-progress" -> {
                progress.accept(SnapshotEvent.of(true, data));
            }
            case "snapshot-receiving" -> progress.accept(SnapshotEvent.of(false, data));
            case "draining" -> draining.run();
            case "peer-active" -> active.add(peer(data));
            case "peer-inactive" -> active.remove(peer(data));
            case "member-removed" ->
                callback.reportRemoved(
                        new RemovedMemberException(MemberId.parse(text(data, "toldBy")), text(data, "reason")));
            default -> LOG.debug("event {}: {}", name, data);
        }
    }

    private void dropped(JsonObject data) {
        DropReason reason = DropReason.valueOf(text(data, "reason").toUpperCase(Locale.ROOT));
        data.getAsJsonArray("groups")
                .forEach(group -> groups.dropped(peer(data), Long.parseUnsignedLong(group.getAsString()), reason));
    }

    private void snapshotEnded(JsonObject data) {
        SnapshotStatus status = SnapshotStatus.valueOf(text(data, "status").toUpperCase(Locale.ROOT));
        MemberId peer = peer(data);
        long group = data.has("group") ? Long.parseUnsignedLong(text(data, "group")) : Envelope.NO_GROUP;
        long replica = data.has("replica") ? Long.parseUnsignedLong(text(data, "replica")) : peer.value();
        groups.snapshotEnded(peer, group, replica, status);
    }

    /**
     * A new run of the sidecar knows nothing of the snapshots of the former run, which therefore count as failed. Every
     * peer counts as unreachable from the end of the former response until the sidecar says otherwise.
     */
    private void began(String newRun) {
        if (run != null && !run.equals(newRun)) {
            LOG.info("the sidecar at {} was started again: run {} after run {}", sidecar, newRun, run);
            groups.eventsLost();
        }
        run = newRun;
    }

    private static MemberId peer(JsonObject data) {
        return MemberId.parse(text(data, "peer"));
    }

    private static String text(JsonObject data, String field) {
        if (!data.has(field)) {
            throw new IllegalArgumentException("there is no " + field);
        }
        return data.get(field).getAsString();
    }
}
