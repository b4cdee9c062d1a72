package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.faults.FaultsApi;
import dev.rafthttp.admin.faults.MessagePath;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.Direction;
import dev.rafthttp.spi.StreamType;
import dev.rafthttp.spi.relay.StreamControl;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Faults between a node and its peers, in both directions. Any thread. */
public final class NodeFaults {
    private final FaultInjector faults;
    private final MemberId member;

    /** Set before the first message can come. */
    private volatile @Nullable StreamControl control;

    /** @param member the node's own ID */
    public NodeFaults(FaultInjector faults, MemberId member) {
        this.faults = faults;
        this.member = member;
    }

    /** Puts faults before the node, for the messages of its peers. */
    public Function<Envelope, CompletionStage<Void>> before(Function<Envelope, CompletionStage<Void>> node) {
        return envelope -> {
            RoutedMessage routed = RoutedMessage.receivedBy(member, envelope);
            return faults.pass(routed, new NodePath(Direction.INBOUND, routed, () -> node.apply(envelope)));
        };
    }

    /** Puts faults before the streams to peers, for the messages of the node. */
    public StreamControl before(StreamControl streams) {
        control = streams;
        return new FaultyStreams(streams);
    }

    @Override
    public String toString() {
        return "node with " + faults;
    }

    /** The way of one message from the node to a peer, or from a peer to the node. */
    private final class NodePath implements MessagePath {
        private final Direction direction;
        private final RoutedMessage routed;
        private final Supplier<CompletionStage<Void>> onward;

        NodePath(Direction direction, RoutedMessage routed, Supplier<CompletionStage<Void>> onward) {
            this.direction = direction;
            this.routed = routed;
            this.onward = onward;
        }

        @Override
        public CompletionStage<Void> send(Message message) {
            return onward.get();
        }

        @Override
        public void cut(Message message) {
            StreamControl streams = control;
            if (streams != null) {
                MemberId peer = new MemberId(direction == Direction.OUTBOUND ? routed.to() : routed.from());
                StreamType type = routed.lane() == Lane.MSGAPP ? StreamType.MSGAPP : StreamType.MESSAGE;
                streams.close(peer, type, direction, new IOException("cut on purpose, by " + FaultsApi.PATH));
            }
        }

        @Override
        public void dropped(Message message, String reason) {
            // The rule has counted it, and the transport has no part in it.
        }
    }

    private final class FaultyStreams implements StreamControl {
        private final StreamControl streams;

        FaultyStreams(StreamControl streams) {
            this.streams = streams;
        }

        @Override
        public boolean enqueue(Envelope envelope) {
            RoutedMessage routed = RoutedMessage.sentBy(member, envelope);
            MessagePath toPeer = new NodePath(Direction.OUTBOUND, routed, () -> {
                // If there is no capacity, the transport drops the message and reports it.
                if (streams.enqueue(envelope)) {
                    streams.flush(envelope);
                }
                return RaftCallback.TAKEN;
            });
            if (faults.fault(routed, routed.lane(), toPeer).isPresent()) {
                return true;
            }
            boolean isQueued = streams.enqueue(envelope);
            faults.passed(routed);
            return isQueued;
        }

        @Override
        public void flush(Envelope envelope) {
            streams.flush(envelope);
        }

        @Override
        public CompletionStage<Void> sendWithBackpressure(Envelope envelope) {
            return streams.sendWithBackpressure(envelope);
        }

        @Override
        public void backlogFull(Envelope received) {
            streams.backlogFull(received);
        }

        @Override
        public CompletionStage<Void> post(Envelope envelope, Runnable writing) {
            return streams.post(envelope, writing);
        }

        @Override
        public void dial(MemberId peer, StreamType type) {
            streams.dial(peer, type);
        }

        @Override
        public void close(MemberId peer, StreamType type, Direction direction, Throwable cause) {
            streams.close(peer, type, direction, cause);
        }

        @Override
        public String toString() {
            return streams + " with " + faults;
        }
    }
}
