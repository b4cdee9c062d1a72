package dev.rafthttp.sidecar.session;

import dev.rafthttp.Direction;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.faults.FaultsApi;
import dev.rafthttp.admin.faults.MessagePath;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Lets the fault injector forward or drop one message between the node and a peer, or cut the message's stream. */
record NodePath(
        TransportInternals transport, Direction direction, RoutedMessage routed, Supplier<CompletionStage<Void>> onward)
        implements MessagePath {

    @Override
    public CompletionStage<Void> send(Message message) {
        return onward.get();
    }

    @Override
    public void cut(Message message) {
        MemberId peer = new MemberId(direction == Direction.OUTBOUND ? routed.to() : routed.from());
        StreamType type = routed.lane() == Lane.MSGAPP ? StreamType.MSGAPP : StreamType.MESSAGE;
        var cause = new IOException("stream closed by fault injection (" + FaultsApi.PATH + ")");
        transport.peers().closeStream(peer, type, direction, cause);
    }

    @Override
    public void dropped(Message message, String reason) {}
}
