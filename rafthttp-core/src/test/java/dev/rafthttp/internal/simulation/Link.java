package dev.rafthttp.internal.simulation;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.dial.Dialers;
import dev.rafthttp.internal.snapshot.send.SnapshotSender;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Wraps a real {@link Peer} and tracks the outcome of every message that is sent through it. */
final class Link implements PeerListener {

    final Member owner;
    final MemberId to;
    final Peer peer;
    final Dialers dialers;
    private final SnapshotSender snapshots;
    private final World world;
    private final Checker checker;

    /** Number of messages passed to the peer. */
    private long offered;

    private long snapshotsInFlight;
    private long dropped;
    private long rejectedPosts;
    private long openStreams;
    private boolean waitsForSpace;
    long lostStreams;

    /** Number of posted messages that the receiving Raft node accepted. */
    long acceptedPosts;

    /** Number of messages that were counted as in doubt. */
    long inDoubt;

    private long arrived;
    private boolean hasInDoubt;
    private boolean hasGroups;

    /**
     * Number of messages that were neither delivered nor dropped. Snapshots are not counted. Proposals are not counted
     * either, because the receiver acknowledges them before delivering them.
     */
    private long unaccounted;

    Link(World world, Network network, Checker checker, Member owner, MemberId to, Dialect dialect) {
        this.world = world;
        this.checker = checker;
        this.owner = owner;
        this.to = to;
        PeerEnvironment environment = owner.environment(id -> this);
        this.peer = new Peer(
                environment,
                to,
                List.of(URI.create("http://10.0.0." + to + ":2380")),
                dialect,
                false,
                network.poster(this));
        this.dialers = peer.newDialers(network.connector(owner, peer));
        this.snapshots = new SnapshotSender(
                environment, peer, owner.snapshotRateLimiter, new SnapshotRequests(world, network, owner, to));
    }

    CompletionStage<Void> sendSnapshot(Message message, SnapshotSource data) {
        offered(message);
        snapshotsInFlight++;
        return snapshots
                .send(0, message, data, false, progress -> {})
                .whenComplete((done, failure) -> snapshotsInFlight--);
    }

    /** Queues a message and optionally flushes it. */
    void send(Message message, boolean flush) {
        offered(message);
        if (flush) {
            peer.send(Envelope.of(message));
        } else {
            peer.enqueue(Envelope.of(message));
        }
    }

    void send(List<Envelope> envelopes) {
        for (Envelope envelope : envelopes) {
            hasGroups = true;
            offered(envelope.message());
            peer.enqueue(envelope);
        }
        envelopes.forEach(peer::flush);
    }

    /**
     * Sends a message with backpressure, as a relay does. Does nothing if the previous message is still waiting for
     * queue space.
     */
    void sendWithBackpressure(Supplier<Message> next) {
        if (!waitsForSpace) {
            waitsForSpace = true;
            Message message = next.get();
            offered(message);
            peer.sendWithBackpressure(Envelope.of(message)).thenRun(() -> waitsForSpace = false);
        }
    }

    private void offered(Message message) {
        offered++;
        checker.saw("offered");
        unaccounted += countOf(message.getType());
        checker.changed(this);
    }

    /** Records that a message was delivered to the receiver's Raft. */
    void arrived(Message message) {
        arrived++;
        checker.saw("arrived");
        unaccounted -= countOf(message.getType());
    }

    private static int countOf(MessageType type) {
        return type == MessageType.MsgProp || type == MessageType.MsgSnap ? 0 : 1;
    }

    void resetInDoubt() {
        hasInDoubt = false;
    }

    /**
     * Returns whether a message may have been lost without an injected fault. In etcd's dialect, a stream renewal can
     * leave a partially written message in doubt.
     */
    boolean mayHaveLost() {
        return hasInDoubt && peer.dialect() == Dialect.ETCD;
    }

    void close() {
        peer.close();
        dialers.close(PeerException.unreachable("removed"));
        snapshots.close();
    }

    @Override
    public void sent(Lane lane, MessageType type, int messages, long bytes) {
        checker.changed(this);
        owner.interleave();
    }

    @Override
    public void onEvent(PeerEvent event) {
        if (event instanceof PeerEvent.Dropped drop) {
            dropped(drop.direction(), drop.group(), drop.type(), drop.reason());
        } else if (event instanceof PeerEvent.SnapshotRetried retry) {
            checker.saw("snapshot retried: " + retry.reason().label());
        } else if (event instanceof PeerEvent.InDoubt doubt) {
            hasInDoubt = true;
            inDoubt += doubt.messages();
            checker.saw("in doubt on " + doubt.lane().label());
            checker.changed(this);
        } else if (event instanceof PeerEvent.StreamOpened stream) {
            openStreams += stream.direction() == Direction.OUTBOUND ? 1 : 0;
            checker.saw(
                    Objects.requireNonNull(peer.status()
                                            .lanes()
                                            .get(stream.type().lane()))
                                    .batched()
                            ? "batches"
                            : "stream");
            owner.interleave();
        } else if (event instanceof PeerEvent.StreamClosed stream) {
            streamClosed(stream.direction(), stream.cause());
        }
    }

    private void dropped(Direction direction, long group, MessageType type, DropReason reason) {
        if (direction == Direction.INBOUND) {
            droppedReceived(group, type, reason);
            return;
        }
        dropped++;
        rejectedPosts += reason == DropReason.REJECTED ? 1 : 0;
        unaccounted -= countOf(type);
        checker.saw(reason.label());
        checker.changed(this);
    }

    private void droppedReceived(long group, MessageType type, DropReason reason) {
        checker.saw("received, " + reason.label());
        if (group != 0 && (reason == DropReason.BACKLOG_FULL || reason == DropReason.CLOSED)) {
            checker.droppedFromBacklog(to, owner.id).addAndGet(countOf(type));
        }
    }

    private void streamClosed(Direction direction, Throwable cause) {
        openStreams -= direction == Direction.OUTBOUND ? 1 : 0;
        if (!FailureReason.GRACEFUL_CLOSE.matches(cause)) {
            lostStreams++;
        }
        checker.saw((FailureReason.GRACEFUL_CLOSE.matches(cause) ? "renewed " : "lost ") + direction + " "
                + peer.dialect());
        owner.interleave();
    }

    /**
     * Checks the per-step invariants: every message is counted exactly once, and all queues are within their limits.
     */
    void check() {
        Map<Lane, LaneStatus> lanes = peer.status().lanes();
        long accounted = dropped - rejectedPosts;
        for (Lane lane : Lane.values()) {
            LaneStatus status = Objects.requireNonNull(lanes.get(lane));
            accounted += status.queuedMessages() + status.sent();
            int maxMessages = lane == Lane.PIPELINE
                    ? owner.config.capacities().pipelineQueue()
                    : owner.config.capacities().queueMessages();
            require(
                    (hasGroups || status.queuedMessages() <= 2 * maxMessages + 1)
                            && status.queuedBytes() <= owner.config.memory().maxBytes(),
                    "queue exceeds its limits");
            require(status.delivered() + status.inDoubt() <= status.sent(), "delivered + in doubt exceeds sent");
        }
        long posts = Objects.requireNonNull(lanes.get(Lane.PIPELINE)).inFlight();
        require(posts <= owner.config.capacities().pipelineInFlight(), "too many posts are in flight");
        // A post that has been dequeued is not counted as sent until its connection is established.
        require(
                accounted <= offered && offered - accounted <= posts + snapshotsInFlight,
                "offered != queued + sent + dropped");
        require(openStreams >= 0 && openStreams <= 2, "unbalanced stream open and close events");
    }

    /** Returns whether all streams are open and no messages or snapshots are pending. */
    boolean isIdle() {
        return Stream.of(StreamType.values())
                        .allMatch(type -> peer.streams().isAttached(type)
                                && peer.streams().isReceiving(type))
                && peer.status().lanes().values().stream().allMatch(lane -> lane.queuedMessages() == 0)
                && Objects.requireNonNull(peer.status().lanes().get(Lane.PIPELINE))
                                .inFlight()
                        == 0
                && peer.status().snapshots().isEmpty();
    }

    /** Checks the final invariants after the link is closed and all work has finished. */
    void checkClosed() {
        check();
        long sent = 0;
        long settled = rejectedPosts;
        for (LaneStatus lane : peer.status().lanes().values()) {
            require(lane.queuedMessages() == 0 && lane.inFlight() == 0, "messages pending after close");
            sent += lane.sent();
            settled += lane.delivered() + lane.inDoubt();
        }
        peer.status().lanes().forEach((lane, status) -> {
            if (status.encoding().bytesAfter() < status.encoding().bytesBefore()) {
                checker.saw("compressed on " + lane.label());
            }
            if (status.encoding().checksumMismatches() > 0) {
                checker.saw("damaged on " + lane.label());
            }
        });
        require(openStreams == 0 && !waitsForSpace, "stream open or sender blocked after close");
        require(peer.status().snapshots().isEmpty(), "snapshot still in the status after close");
        LaneStatus posts = Objects.requireNonNull(peer.status().lanes().get(Lane.PIPELINE));
        require(
                acceptedPosts <= posts.delivered() + posts.inDoubt(),
                "more posts arrived than are delivered or in doubt");
        // etcd's dialect has no acknowledgements, so messages lost on its streams are not counted.
        if (peer.dialect() == Dialect.PUSH) {
            require(arrived <= settled - rejectedPosts, "more messages arrived than are delivered or in doubt");
            require(sent == settled, "sent != delivered + rejected + in doubt");
            require(
                    unaccounted
                            <= inDoubt
                                    + checker.droppedFromBacklog(owner.id, to).get(),
                    "lost message not counted as dropped or in doubt");
        }
    }

    private void require(boolean condition, String message) {
        world.require(
                condition,
                () -> message + ": " + offered + " offered and " + dropped + " dropped by member " + owner.id + " for "
                        + peer.status());
    }
}
