package dev.rafthttp.sidecar.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.MessageRules;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.sidecar.peers.Peers;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Parses and validates the node's messages, and passes them to the transport. Thread-safe. */
public final class Outgoing {
    /** Errors can quote their input, and are retained in events and in the status. */
    private static final int MAX_ERROR_CHARACTERS = 400;

    /** Messages up to this size cannot expand much when parsed, so their parsed size is not estimated. */
    private static final int SMALL_BYTES = 256;

    private final MemberId member;
    private final Peers peers;
    private final MessageRules rules;
    private final TransportInternals transport;
    private final Tap tap;
    private final RaftObserver raft;
    private final @Nullable Interceptor interceptor;

    private final int maxMessageBytes;

    private final DropListener drops;
    private final Map<MessageType, LongAdder> merged =
            Map.of(MessageType.MsgApp, new LongAdder(), MessageType.MsgAppResp, new LongAdder());
    private final Quota parsing = new Quota(MemoryBudget.ofProcess(), "messages from the node", Long.MAX_VALUE);

    /** Receives the messages that are dropped before they reach the transport. */
    @FunctionalInterface
    public interface DropListener {
        /** Called with the message, or only with its route if it could not be parsed. */
        void dropped(RoutedMessage message, DropReason reason, String error);
    }

    /** A message that cannot be sent. */
    static final class InvalidMessageException extends Exception {
        private final transient RoutedMessage message;
        private final DropReason reason;

        InvalidMessageException(RoutedMessage message, DropReason reason, String error) {
            super(shortened(error), null, false, false);
            this.message = message;
            this.reason = reason;
        }

        DropReason reason() {
            return reason;
        }
    }

    /**
     * @param instruments the observers of outgoing messages. They also see those that the transport drops, such as
     *     the vote requests of a candidate that reaches no peer
     */
    public Outgoing(
            MemberId member,
            Peers peers,
            TransportInternals transport,
            Instruments instruments,
            int maxMessageBytes,
            DropListener drops) {
        this.member = member;
        this.peers = peers;
        this.rules = new MessageRules(member, peers::isRemoved, true);
        this.transport = transport;
        this.tap = instruments.tap();
        this.raft = instruments.raft();
        this.interceptor = instruments.extension().interceptor().orElse(null);

        this.maxMessageBytes = maxMessageBytes;

        this.drops = drops;
    }

    static String shortened(String error) {
        return LogText.shortened(error, MAX_ERROR_CHARACTERS);
    }

    int maxMessageBytes() {
        return maxMessageBytes;
    }

    /** Returns a merger whose merges are {@linkplain #merged counted}. */
    Merger newMerger(Consumer<RoutedMessage> next) {
        return new Merger(
                to -> Math.min(maxMessageBytes, transport.peers().messageLimit(new MemberId(to))),
                type -> Objects.requireNonNull(merged.get(type)).increment(),
                next);
    }

    /** Returns the number of messages that were merged with an earlier one, by type. */
    Map<String, Long> merged() {
        Map<String, Long> counts = new TreeMap<>();
        merged.forEach((type, count) -> counts.put(type.name(), count.sum()));
        return counts;
    }

    /** Passes on a valid message, and drops and reports any other. */
    void validate(RaftMessage frame, Consumer<RoutedMessage> next) {
        RoutedMessage routed;
        try {
            routed = accept(frame, false);
        } catch (InvalidMessageException e) {
            drops.dropped(e.message, e.reason, String.valueOf(e.getMessage()));
            return;
        }
        next.accept(routed);
    }

    /**
     * Queues a valid message. The write is deferred until {@link #flush}.
     *
     * @param unflushed the list to which the message is added
     */
    void send(RoutedMessage routed, List<Envelope> unflushed) {
        raft.observe(routed.group(), member.value(), routed.to(), routed.message());
        Envelope envelope = routed.toEnvelope();
        peers.sent(envelope);
        unflushed.add(envelope);
        tap.observe(routed);
        if (interceptor == null) {
            transport.peers().enqueue(envelope);
        } else {
            // Sending never applies backpressure to the node.
            var ignored = interceptor.intercept(new ToPeer(routed));
        }
    }

    /** Flushes the lanes of the given messages and clears the list. */
    void flush(List<Envelope> unflushed) {
        unflushed.forEach(transport.peers()::flush);
        unflushed.clear();
    }

    /** Drops and reports a message whose frame was skipped. */
    void unreadable(RaftMessage route, DropReason reason, String error) {
        String remedy = reason == DropReason.TOO_LARGE
                ? "; send smaller messages or increase --max-message-bytes, which the sidecar's heap limits"
                : "";
        drops.dropped(routed(route, Message.getDefaultInstance()), reason, error + remedy);
    }

    /** Parses and validates a message, which must be a MsgSnap if and only if it opens a snapshot transfer. */
    RoutedMessage accept(RaftMessage frame, boolean isTransfer) throws InvalidMessageException {
        Message message = parse(frame);
        RoutedMessage routed = routed(frame, message);
        DropReason reason = frame.getRaftpb().isEmpty() ? DropReason.EMPTY : check(rules, routed, isTransfer);
        if (reason == null && !peers.isKnown(routed.to())) {
            reason = DropReason.UNKNOWN_PEER;
        }
        if (reason != null) {
            throw new InvalidMessageException(routed, reason, explain(member, reason, routed));
        }
        return routed;
    }

    /** Returns why the member's sidecar would drop a message regardless of its peers and limits, if it would. */
    public static Optional<String> rejection(MemberId member, RoutedMessage routed) {
        boolean isTransfer = routed.message().getType() == MessageType.MsgSnap;
        return Optional.ofNullable(check(new MessageRules(member, any -> false, true), routed, isTransfer))
                .map(reason -> explain(member, reason, routed));
    }

    private static @Nullable DropReason check(MessageRules rules, RoutedMessage routed, boolean isTransfer) {
        Message message = routed.message();
        DropReason reason = routed.isInGroup() ? rules.checkType(message) : rules.checkSent(message);
        if (reason != null) {
            return reason;
        }
        if ((message.getType() == MessageType.MsgSnap) != isTransfer) {
            return DropReason.WRONG_LANE;
        }
        return routed.isInGroup() || message.getTo() == routed.to() ? null : DropReason.TO_MISMATCH;
    }

    private RoutedMessage routed(RaftMessage frame, Message message) {
        // Raft forwards some messages of group 0 with their original sender.
        long from = frame.getGroup() == Envelope.NO_GROUP && message.hasFrom() ? message.getFrom() : member.value();
        return new RoutedMessage(frame.getGroup(), from, frame.getMember(), message);
    }

    private Message parse(RaftMessage frame) throws InvalidMessageException {
        ByteString encoded = frame.getRaftpb();
        try {
            if (encoded.size() <= SMALL_BYTES) {
                return Messages.parse(encoded);
            }
            try (Quota.Charge charge = parsing.open()) {
                return Messages.parse(encoded, maxMessageBytes, charge);
            }
        } catch (InvalidProtocolBufferException e) {
            throw unparsed(frame, DropReason.MALFORMED, e);
        } catch (FrameTooLargeException e) {
            throw unparsed(frame, DropReason.TOO_LARGE, e);
        } catch (MemoryLimitException e) {
            throw unparsed(frame, DropReason.MEMORY_LIMIT, e);
        }
    }

    private InvalidMessageException unparsed(RaftMessage frame, DropReason reason, Exception cause) {
        return new InvalidMessageException(
                routed(frame, Message.getDefaultInstance()),
                reason,
                "cannot parse a raftpb.Message of " + frame.getRaftpb().size() + " bytes (limit " + maxMessageBytes
                        + "): " + cause.getMessage());
    }

    private static String explain(MemberId member, DropReason reason, RoutedMessage routed) {
        Message message = routed.message();
        return switch (reason) {
            case EMPTY -> "the message is empty";
            case FROM_MISMATCH -> "sender " + id(message.getFrom()) + " is not the local member " + id(member.value());
            case FROM_REMOVED -> "sender " + id(message.getFrom()) + " has been removed from the cluster";
            case TO_MISMATCH ->
                "the message is addressed to " + id(message.getTo()) + ", but its frame names member "
                        + id(routed.to());
            case UNKNOWN_PEER -> explainRecipient(member, routed.to());
            case WRONG_LANE ->
                message.getType() == MessageType.MsgSnap
                        ? "a MsgSnap must be sent as a snapshot, on a connection of its own"
                        : "the message type is " + LogText.type(message) + ", not MsgSnap";
            default -> "cannot send " + LogText.type(message) + " to a peer: it is a local message type";
        };
    }

    private static String explainRecipient(MemberId member, long to) {
        if (to == 0) {
            return "the message has no recipient";
        }
        return to == member.value() ? "recipient " + id(to) + " is the local member" : "unknown peer " + id(to);
    }

    /** Formats an ID in hexadecimal, as everywhere else, and also in decimal, as the node probably sees it. */
    private static String id(long id) {
        String hex = Long.toHexString(id);
        String decimal = Long.toUnsignedString(id);
        return hex.equals(decimal) ? hex : hex + " (decimal " + decimal + ")";
    }

    /** Shows a snapshot to the observers and the interceptor. Returns the error if the interceptor drops it. */
    Optional<String> admitSnapshot(RoutedMessage snapshot) {
        raft.observe(snapshot.group(), member.value(), snapshot.to(), snapshot.message());
        tap.observe(snapshot);
        return Optional.ofNullable(interceptor)
                .flatMap(present -> present.interceptSnapshot(snapshot, Direction.OUTBOUND))
                .map(Interceptor.Rejection::description);
    }

    private final class ToPeer extends NodeChain {

        ToPeer(RoutedMessage routed) {
            super(transport.peers(), Direction.OUTBOUND, routed);
        }

        @Override
        public CompletionStage<Void> proceed() {
            transport.peers().enqueue(message().toEnvelope());
            return RaftCallback.ACCEPTED;
        }

        @Override
        public Supplier<CompletionStage<Void>> defer() {
            BooleanSupplier isSendable = transport.peers().watchQueue(message().toEnvelope());
            return () -> {
                if (isSendable.getAsBoolean()) {
                    transport.send(message().toEnvelope());
                } else {
                    drops.dropped(
                            message(), DropReason.STREAM_LOST, "the connection changed while the message was delayed");
                }
                return RaftCallback.ACCEPTED;
            };
        }
    }
}
