package dev.rafthttp.metrics.export;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Provides canned peer statuses. */
final class Statuses {
    private Statuses() {}

    /** Starts an active peer with three queued messages in each lane. */
    static PeerListener start(TransportListener transport, MemberId id, SnapshotProgress... snapshots) {
        LaneStatus lane = new LaneStatus(
                true,
                false,
                3,
                300,
                2,
                10,
                8,
                0,
                Map.of(),
                0,
                0,
                Optional.empty(),
                new PeerStatus.Encoding(9, 1, false, Optional.empty(), 0, 0, 0));
        PeerStatus status = new PeerStatus(
                id,
                List.of(),
                Dialect.PUSH,
                Optional.of(Instant.EPOCH),
                Optional.empty(),
                false,
                Map.of(Lane.MSGAPP, lane, Lane.MESSAGE, lane, Lane.PIPELINE, lane),
                0,
                0,
                Optional.of(new ProbeStatus(true, 1_000, -2_000_000)),
                List.of(snapshots),
                Optional.empty());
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
