package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.sidecarclient.internal.NodeFrameDecoder;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/** Validates the node's messages and sends them to its peers. Thread-safe. */
public final class Outgoing {
    private final Peers peers;
    private final RaftTransport transport;
    private final Tap tap;
    private final RaftObserver raft;
    private final @Nullable FaultInjector faults;
    private final MemberId member;
    private final UnsentMessages unsent;
    private final Quota posts = new Quota(MemoryBudget.ofProcess(), "posts from the node", Long.MAX_VALUE);
    private final int maxMessageBytes;
    private final SuspensionDetector suspension;
    private final AtomicInteger openPosts = new AtomicInteger();
    private volatile boolean closing;

    /**
     * @param member the local member ID
     * @param instruments the observers of outgoing messages. The tap receives only queued messages. The Raft observer
     *     also receives dropped messages, so that it can detect a candidate whose vote requests reach no peer
     * @param maxMessageBytes the transport's message size limit
     */
    public Outgoing(
            MemberId member,
            Peers peers,
            RaftTransport transport,
            UnsentMessages unsent,
            SuspensionDetector suspension,
            Instruments instruments,
            int maxMessageBytes) {
        this.peers = peers;
        this.transport = transport;
        this.tap = instruments.tap();
        this.raft = instruments.raft();
        this.faults = instruments.faults().orElse(null);
        this.member = member;
        this.unsent = unsent;
        this.suspension = suspension;
        this.maxMessageBytes = maxMessageBytes;
    }

    /** Returns a decoder for posted frames, which the caller must close. All decoders share one memory quota. */
    public NodeFrameDecoder newDecoder() {
        return new NodeFrameDecoder(maxMessageBytes, newCharge());
    }

    /**
     * Returns an account that tracks the memory used to parse posted JSON. The account shares the decoders' quota, and
     * the caller must close it.
     */
    NodeFrameDecoder.Memory newCharge() {
        return new PostMemory(posts);
    }

    /** Returns the local member ID. */
    public MemberId member() {
        return member;
    }

    /** Returns the reason to drop a message, or null if it is valid. */
    public @Nullable DropReason check(RoutedMessage routed) {
        @Nullable DropReason reason = Messages.validate(routed.message(), routed.group(), member, peers::isRemoved);
        return reason == null && !isKnown(routed.to()) ? DropReason.UNKNOWN_PEER : reason;
    }

    private boolean isKnown(long id) {
        return peers.isPeer(id) || (id != 0 && transport.isRemote(new MemberId(id)));
    }

    /** Returns the error text for a message that {@link #check} rejected. */
    public String explain(DropReason reason, RoutedMessage routed) {
        Message message = routed.message();
        return switch (reason) {
            case FROM_MISMATCH ->
                "sender " + formatId(message.getFrom()) + " is not the local member " + formatId(member.value());
            case FROM_REMOVED -> "sender " + formatId(message.getFrom()) + " has been removed from the cluster";
            case EMPTY -> "message is empty";
            case UNKNOWN_PEER -> "unknown peer " + Long.toHexString(routed.to()) + decimalIdHint(routed.to());
            default -> "cannot send " + MessageText.type(message) + " to a peer: it is a local message type";
        };
    }

    private static String formatId(long id) {
        return Long.toUnsignedString(id) + " (hexadecimal " + Long.toHexString(id) + ")";
    }

    /**
     * Returns a hint for the error message if the node appears to have parsed a peer's hexadecimal ID as a decimal
     * number.
     */
    private String decimalIdHint(long to) {
        String digits = Long.toUnsignedString(to);
        if (digits.length() > Long.BYTES * 2 || !peers.isPeer(Long.parseUnsignedLong(digits, 16))) {
            return "";
        }
        return "; " + MessageJson.decimalHint(digits);
    }

    /**
     * Queues a validated message. The write is deferred until {@link #flush}, so that messages are batched.
     *
     * @param unflushed the list to which the message is added
     * @return false if the message was dropped because its lane is full or its peer is unreachable or removed
     */
    boolean send(RoutedMessage routed, List<Envelope> unflushed) {
        raft.observe(routed.group(), member.value(), routed.to(), routed.message());
        Envelope envelope = routed.toEnvelope();
        unflushed.add(envelope);
        boolean isQueued = faults == null ? transport.enqueue(envelope) : enqueueWith(faults, routed, envelope);
        if (isQueued) {
            tap.observe(routed);
        }
        return isQueued;
    }

    private NodePath pathToPeer(RoutedMessage routed) {
        Supplier<CompletionStage<Void>> send = () -> {
            // If the queue is full, the transport drops the message and reports it.
            if (transport.enqueue(routed.toEnvelope())) {
                transport.flush(routed.toEnvelope());
            }
            return RaftCallback.ACCEPTED;
        };
        return new NodePath(
                transport,
                Direction.OUTBOUND,
                routed,
                send,
                () -> unsent.failIfSnapshot(routed, "snapshot dropped by fault injection"));
    }

    /** Applies the fault rules to a large snapshot. Returns true if the snapshot was dropped and reported as failed. */
    public boolean isLostToFault(RoutedMessage snapshot) {
        return faults != null && faults.dropsSnapshot(snapshot, pathToPeer(snapshot));
    }

    /** Notifies the sending member that the node has dropped some of its messages for the given group. */
    void overflow(long group, MemberId sender) {
        transport.reportBacklogFull(new Envelope(
                sender, group, Message.newBuilder().setType(MessageType.MsgApp).build()));
    }

    /** Returns the number of times that this process has been suspended. */
    int suspensions() {
        return suspension.epoch();
    }

    private boolean enqueueWith(FaultInjector injector, RoutedMessage routed, Envelope envelope) {
        NodePath toPeer = pathToPeer(routed);
        if (injector.fault(routed, routed.lane(), toPeer).isPresent()) {
            return true;
        }
        boolean isQueued = transport.enqueue(envelope);
        injector.passed(routed);
        return isQueued;
    }

    /** Flushes the lanes of the given messages and clears the list. */
    void flush(List<Envelope> unflushed) {
        unflushed.forEach(transport::flush);
        unflushed.clear();
    }

    /** Returns the tracker for messages that were dropped before they reached the transport. */
    public UnsentMessages unsent() {
        return unsent;
    }

    /** Publishes an uploaded snapshot to the tap and the Raft observer. */
    public void sending(RoutedMessage routed) {
        raft.observe(routed.group(), member.value(), routed.to(), routed.message());
        tap.observe(routed);
    }

    /** Counts a POST request as open until it completes. */
    public void track(Request post) {
        openPosts.incrementAndGet();
        Request.addCompletionListener(post, failure -> openPosts.decrementAndGet());
    }

    /** Returns whether any POST request is still open and may deliver more messages. */
    public boolean hasOpenPosts() {
        return openPosts.get() > 0;
    }

    public boolean isClosing() {
        return closing;
    }

    /** Stops accepting messages. Open POST requests complete at their next read. */
    public void close() {
        closing = true;
    }
}
