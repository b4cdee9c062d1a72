package dev.rafthttp.metrics.export;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.fixture.TestStatuses;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Provides canned statuses. */
final class Statuses {
    static final TransportStatus TRANSPORT = new TransportStatus(
            new MemberId(0xa),
            new ClusterId(1),
            List.of(),
            new TransportStatus.Memory(0, 1 << 20, 1 << 18, Duration.ZERO, true),
            Optional.empty(),
            TlsStatus.NONE);

    private Statuses() {}

    /** Starts an active peer with three queued messages in each lane. */
    static PeerListener start(TransportListener transport, MemberId id, SnapshotProgress... snapshots) {
        LaneStatus lane = TestStatuses.lane(fields -> {
            fields.attached = true;
            fields.queuedMessages = 3;
            fields.compactFrames = 9;
            fields.fullFrames = 1;
        });
        PeerStatus status = TestStatuses.peer(id, fields -> {
            fields.activeSince = Optional.of(Instant.EPOCH);
            fields.lanes = Map.of(Lane.MSGAPP, lane, Lane.MESSAGE, lane, Lane.PIPELINE, lane);
            fields.probe = Optional.of(new ProbeStatus(true, 1_000, -2_000_000));
            fields.snapshots = List.of(snapshots);
        });
        PeerListener peer = transport.forPeer(id);
        peer.onEvent(new PeerEvent.Started(() -> status));
        return peer;
    }

    static PeerEvent drop(Direction direction, Lane lane, MessageType type, DropReason reason) {
        Envelope envelope =
                Envelope.of(Message.newBuilder().setType(type).setTo(0xb).build());
        return new PeerEvent.Dropped(direction, lane, envelope, reason, "");
    }
}
