package dev.rafthttp.relay.faults;

import dev.rafthttp.Direction;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.faults.FaultsApi;
import dev.rafthttp.admin.faults.MessagePath;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.relay.StreamControl;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.relay.traffic.Traffic;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The faults in the messages to one member. Posted messages that get a fault go on by the streams, if anything is left of
 * them. Any thread.
 */
public final class RelayFaults {
    private final FaultInjector faults;
    private final MemberId receiver;
    private final BiFunction<Message, MemberId, CompletionStage<Void>> onward;
    private final Function<MemberId, Optional<StreamControl>> streams;
    private final Traffic traffic;

    /**
     * @param onward sends a message by the proxy of its sender
     * @param streams gives the streams of a member's proxy, if there is one now
     */
    public RelayFaults(
            FaultInjector faults,
            MemberId receiver,
            BiFunction<Message, MemberId, CompletionStage<Void>> onward,
            Function<MemberId, Optional<StreamControl>> streams,
            Traffic traffic) {
        this.faults = faults;
        this.receiver = receiver;
        this.onward = onward;
        this.streams = streams;
        this.traffic = traffic;
    }

    /** Sends a message that came on a stream, with a fault or without. */
    public CompletionStage<Void> pass(Message message, MemberId sender) {
        return faults.pass(RoutedMessage.of(message), new FromSender(sender));
    }

    /** Whether a posted message gets a fault. If so, its sender is told that it has arrived. */
    public boolean takes(Message message, MemberId sender) {
        return faults.fault(RoutedMessage.of(message), Lane.PIPELINE, new FromSender(sender))
                .isPresent();
    }

    /** Whether a snapshot with its data is lost. */
    public boolean loses(Message snapshot, MemberId sender) {
        return faults.dropsSnapshot(RoutedMessage.of(snapshot), new FromSender(sender));
    }

    /** The sender decides about the way, and not the message's {@code from}. */
    private final class FromSender implements MessagePath {
        private final MemberId sender;

        FromSender(MemberId sender) {
            this.sender = sender;
        }

        @Override
        public CompletionStage<Void> send(Message message) {
            return onward.apply(message, sender);
        }

        @Override
        public void cut(Message message) {
            StreamType type = Lane.of(message.getType()) == Lane.MSGAPP ? StreamType.MSGAPP : StreamType.MESSAGE;
            streams.apply(sender)
                    .ifPresent(control -> control.closeStream(
                            receiver,
                            type,
                            Direction.OUTBOUND,
                            new IOException("cut on purpose, by " + FaultsApi.PATH)));
        }

        @Override
        public void dropped(Message message, String reason) {
            traffic.of(sender, receiver).dropped(message.getType(), reason);
        }
    }
}
