package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.faults.FaultsApi;
import dev.rafthttp.admin.faults.MessagePath;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.Direction;
import dev.rafthttp.spi.StreamType;
import dev.rafthttp.spi.relay.StreamControl;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Faults between a node and its peers, in both directions. Any thread. */
public final class NodeFaults {
    private final FaultInjector faults;

    /** Set before the first message can come. */
    private volatile @Nullable StreamControl control;

    public NodeFaults(FaultInjector faults) {
        this.faults = faults;
    }

    /** Puts faults before the node, for the messages of its peers. Each comes with the peer that sent it. */
    public BiFunction<Message, MemberId, CompletionStage<Void>> before(
            BiFunction<Message, MemberId, CompletionStage<Void>> node) {
        return (message, sender) ->
                faults.pass(message, new NodePath(Direction.INBOUND, passed -> node.apply(passed, sender)));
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

    /** From the node to its peers, or from the peers to the node. */
    private final class NodePath implements MessagePath {
        private final Direction direction;
        private final Function<Message, CompletionStage<Void>> next;

        NodePath(Direction direction, Function<Message, CompletionStage<Void>> next) {
            this.direction = direction;
            this.next = next;
        }

        @Override
        public CompletionStage<Void> send(Message message) {
            return next.apply(message);
        }

        @Override
        public void cut(Message message) {
            StreamControl streams = control;
            if (streams != null) {
                MemberId peer = new MemberId(direction == Direction.OUTBOUND ? message.getTo() : message.getFrom());
                StreamType type = Lane.of(message.getType()) == Lane.MSGAPP ? StreamType.MSGAPP : StreamType.MESSAGE;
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
        private final MessagePath toPeers;

        FaultyStreams(StreamControl streams) {
            this.streams = streams;
            toPeers = new NodePath(Direction.OUTBOUND, message -> {
                // If there is no capacity, the transport drops the message and reports it.
                boolean ignored = streams.offer(message);
                return RaftCallback.TAKEN;
            });
        }

        @Override
        public boolean offer(Message message) {
            if (faults.fault(message, Lane.of(message.getType()), toPeers).isPresent()) {
                return true;
            }
            boolean isQueued = streams.offer(message);
            faults.passed(message);
            return isQueued;
        }

        @Override
        public CompletionStage<Void> sendWithBackpressure(Message message) {
            return streams.sendWithBackpressure(message);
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
