package dev.rafthttp.relay.faults;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.faults.FaultsApi;
import dev.rafthttp.admin.faults.MessagePath;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.relay.traffic.Traffic;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Injects faults into the messages addressed to one member. A posted message that matches a rule is either dropped or
 * forwarded on a stream instead of being posted. Thread-safe.
 */
public final class RelayFaults {
    private final FaultInjector faults;
    private final MemberId receiver;
    private final BiFunction<Message, MemberId, CompletionStage<Void>> onward;
    private final Function<MemberId, Optional<TransportInternals>> transports;
    private final Traffic traffic;

    /**
     * @param onward sends a message through its sender's proxy
     * @param transports returns the transport of a member's proxy, or empty if the member has no proxy
     */
    public RelayFaults(
            FaultInjector faults,
            MemberId receiver,
            BiFunction<Message, MemberId, CompletionStage<Void>> onward,
            Function<MemberId, Optional<TransportInternals>> transports,
            Traffic traffic) {
        this.faults = faults;
        this.receiver = receiver;
        this.onward = onward;
        this.transports = transports;
        this.traffic = traffic;
    }

    /** Forwards a streamed message, applying any matching fault. */
    public CompletionStage<Void> pass(Message message, MemberId sender) {
        return faults.pass(RoutedMessage.of(message), new FromSender(sender, message));
    }

    /**
     * Applies any matching fault to a posted message. Returns true if a fault was applied, in which case the caller
     * must acknowledge the post.
     */
    public boolean intercepts(Message message, MemberId sender) {
        return faults.fault(RoutedMessage.of(message), Lane.PIPELINE, new FromSender(sender, message))
                .isPresent();
    }

    /** Returns whether a fault rule drops the snapshot. */
    public boolean dropsSnapshot(Message snapshot, MemberId sender) {
        return faults.dropsSnapshot(RoutedMessage.of(snapshot), new FromSender(sender, snapshot));
    }

    /**
     * A message path that routes each message by its actual sender, which can differ from the message's {@code from}
     * field.
     */
    private final class FromSender implements MessagePath {
        private final MemberId sender;
        private final BooleanSupplier isSendable;

        FromSender(MemberId sender, Message message) {
            this.sender = sender;
            this.isSendable = transports
                    .apply(sender)
                    .map(transport -> transport.peers().watchQueue(Envelope.of(message)))
                    .orElse(() -> false);
        }

        @Override
        public CompletionStage<Void> send(Message message) {
            if (isSendable.getAsBoolean()) {
                return onward.apply(message, sender);
            }
            dropped(message, DropReason.STREAM_LOST.label());
            return RaftCallback.ACCEPTED;
        }

        @Override
        public void cut(Message message) {
            StreamType type = Lane.of(message.getType()) == Lane.MSGAPP ? StreamType.MSGAPP : StreamType.MESSAGE;
            transports
                    .apply(sender)
                    .ifPresent(proxy -> proxy.peers()
                            .closeStream(
                                    receiver,
                                    type,
                                    Direction.OUTBOUND,
                                    new IOException("stream closed by fault injection (" + FaultsApi.PATH + ")")));
        }

        @Override
        public void dropped(Message message, String reason) {
            traffic.of(sender, receiver).dropped(message.getType(), reason);
        }
    }
}
