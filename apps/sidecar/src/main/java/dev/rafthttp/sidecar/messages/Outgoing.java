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

/** Sends the node's messages to its peers, after checking them. Any thread. */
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
     * @param member the node's own ID
     *
     * @param instruments the tap is shown the messages that are sent. The Raft observer is also shown those that are
     *     dropped, because a campaign that reaches nobody tells the most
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

    /**
     * A decoder for frames that the node posts. The memory of all decoders together is bounded. The caller closes it.
     */
    public NodeFrameDecoder newDecoder() {
        return new NodeFrameDecoder(maxMessageBytes, newCharge());
    }

    /** An account in the same budget, for JSON. The caller closes it. */
    NodeFrameDecoder.Memory newCharge() {
        return new PostMemory(posts);
    }

    /** The node's own ID. */
    public MemberId member() {
        return member;
    }

    /** Why a message may not be sent; null if it may. */
    public @Nullable DropReason check(RoutedMessage routed) {
        @Nullable DropReason reason = Messages.validate(routed.message(), routed.group(), member, peers::isRemoved);
        return reason == null && !isKnown(routed.to()) ? DropReason.UNKNOWN_PEER : reason;
    }

    private boolean isKnown(long id) {
        return peers.isPeer(id) || (id != 0 && transport.isRemote(new MemberId(id)));
    }

    /** What is wrong with a message that {@link #check} has refused, for the author of the node. */
    String explain(DropReason reason, RoutedMessage routed) {
        Message message = routed.message();
        return switch (reason) {
            case FROM_MISMATCH ->
                "from is " + bothWays(message.getFrom()) + ": expected this member, " + bothWays(member.value());
            case FROM_REMOVED -> "from is " + bothWays(message.getFrom()) + ", a member that has been removed";
            case EMPTY -> "message is empty";
            case UNKNOWN_PEER -> "unknown peer " + Long.toHexString(routed.to()) + meantPeer(routed.to());
            default -> "type is " + MessageText.type(message) + ": expected one that Raft sends to other members";
        };
    }

    private static String bothWays(long id) {
        return Long.toUnsignedString(id) + " (hexadecimal " + Long.toHexString(id) + ")";
    }

    /** A hint if the decimal digits of an ID are the hexadecimal ones of a peer. */
    private String meantPeer(long to) {
        String digits = Long.toUnsignedString(to);
        if (digits.length() > Long.BYTES * 2 || !peers.isPeer(Long.parseUnsignedLong(digits, 16))) {
            return "";
        }
        return "; " + MessageJson.decimalHint(digits);
    }

    /**
     * Sends a message that has been checked. It waits for {@link #flush}, so that many messages share a write.
     *
     * @param unflushed gets the message
     * @return false if it is dropped, because its lane is full, or because its peer cannot be reached or has just been
     *     removed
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
                () -> unsent.failIfSnapshot(routed, "dropped by a fault rule"));
    }

    /** Returns whether a fault rule drops a large snapshot, which has then been reported. */
    public boolean isLostToFault(RoutedMessage snapshot) {
        return faults != null && faults.dropsSnapshot(snapshot, pathToPeer(snapshot));
    }

    /** Tells a group at a peer that the node has dropped its messages. */
    void overflow(long group, MemberId sender) {
        transport.reportBacklogFull(new Envelope(
                sender, group, Message.newBuilder().setType(MessageType.MsgApp).build()));
    }

    /** Returns how often this process has been suspended. */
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

    /** Lets the lanes of these messages be written, and empties the list. */
    void flush(List<Envelope> unflushed) {
        unflushed.forEach(transport::flush);
        unflushed.clear();
    }

    /** The counts of messages that may not be sent. */
    public UnsentMessages unsent() {
        return unsent;
    }

    /** Shows the tap a message that is sent with its data, on a connection of its own. */
    public void sending(RoutedMessage routed) {
        raft.observe(routed.group(), member.value(), routed.to(), routed.message());
        tap.observe(routed);
    }

    /** Counts a post of the node until it is complete. */
    public void track(Request post) {
        openPosts.incrementAndGet();
        Request.addCompletionListener(post, failure -> openPosts.decrementAndGet());
    }

    /** Whether the body of a post may still bring messages. */
    public boolean hasOpenPosts() {
        return openPosts.get() > 0;
    }

    public boolean isClosing() {
        return closing;
    }

    /** Makes requests that bring messages end. */
    public void close() {
        closing = true;
    }
}
