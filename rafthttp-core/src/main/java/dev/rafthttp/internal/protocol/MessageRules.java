package dev.rafthttp.internal.protocol;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Validates the messages that members exchange. etcd checks only some of these rules. It has checked {@code to} since
 * versions 3.4.32, 3.5.14 and 3.6.0.
 *
 * <ul>
 *   <li>{@code to} must be the receiver.
 *   <li>{@code from} must be the sender, except in MsgProp, MsgReadIndex and MsgTransferLeader. When Raft
 *       forwards these types, {@code from} is the originator or, in MsgTransferLeader, the transferee. In these
 *       messages, {@code from} may be any member that has not been removed, even an unknown one, because the sender
 *       may learn of a new member before the receiver does.
 *   <li>Raft's local message types are rejected.
 *   <li>A msgapp stream carries only MsgApp, and {@code POST /raft/snapshot} only MsgSnap.
 *   <li>An empty message is rejected.
 *   <li>Unknown types are rejected unless enabled, because protobuf's getter reports them as MsgHup.
 * </ul>
 *
 * <p>The rules apply to decoded messages, so a rejection never closes the stream. Checks do not allocate, except for
 * forwarded messages. Immutable.
 */
public final class MessageRules {
    private static final int TYPE_FIELD = Message.TYPE_FIELD_NUMBER;

    private final MemberId local;
    private final Predicate<MemberId> removed;
    private final boolean allowsUnknownTypes;

    /**
     * @param local this member's ID
     * @param removed tests whether a member has been removed, like {@code RaftCallback.isIdRemoved}. Must not block
     * @param allowsUnknownTypes whether to accept unknown message types
     */
    public MessageRules(MemberId local, Predicate<MemberId> removed, boolean allowsUnknownTypes) {
        this.allowsUnknownTypes = allowsUnknownTypes;
        this.local = local;
        this.removed = removed;
    }

    /**
     * Validates a received message.
     *
     * @param sender the peer that sent the stream or post
     * @param lane the lane on which the message arrived
     * @return the reason for rejection, or null if the message is valid
     */
    public @Nullable DropReason checkReceived(Message m, MemberId sender, Lane lane) {
        DropReason wrongType = checkType(m);
        if (wrongType != null) {
            return wrongType;
        }
        if (lane == Lane.MSGAPP && m.getType() != MessageType.MsgApp) {
            return DropReason.WRONG_LANE;
        }
        return checkMembers(m, sender);
    }

    /** Validates the message in a {@code POST /raft/snapshot} request. See {@link #checkReceived}. */
    public @Nullable DropReason checkReceivedSnapshot(Message m, MemberId sender) {
        DropReason wrongType = checkType(m);
        if (wrongType != null) {
            return wrongType;
        }
        return m.getType() == MessageType.MsgSnap ? checkMembers(m, sender) : DropReason.WRONG_LANE;
    }

    /**
     * Validates a received group message. Its {@code from} and {@code to} are replica IDs and cannot be checked here.
     *
     * @param lane {@link Lane#PIPELINE} for a snapshot upload
     * @return the reason for rejection, or null if the message is valid
     */
    public @Nullable DropReason checkInGroup(Message m, MemberId sender, Lane lane) {
        DropReason wrongType = checkType(m);
        if (wrongType != null) {
            return wrongType;
        }
        if (lane == Lane.PIPELINE ? m.getType() != MessageType.MsgSnap : lane != Lane.inGroup(m.getType())) {
            return DropReason.WRONG_LANE;
        }
        return removed.test(sender) ? DropReason.FROM_REMOVED : null;
    }

    private @Nullable DropReason checkMembers(Message m, MemberId sender) {
        if (m.getTo() != local.value()) {
            return DropReason.TO_MISMATCH;
        }
        return removed.test(sender) ? DropReason.FROM_REMOVED : checkFrom(m, sender);
    }

    /**
     * Validates an outbound message. The caller checks that {@code to} is a peer.
     *
     * @return the reason for rejection, or null if the message is valid
     */
    public @Nullable DropReason checkSent(Message m) {
        DropReason wrongType = checkType(m);
        return wrongType == null ? checkFrom(m, local) : wrongType;
    }

    private @Nullable DropReason checkFrom(Message m, MemberId sender) {
        long from = m.getFrom();
        if (from == sender.value()) {
            return null;
        }
        if (from == 0 || !keepsFrom(m.getType())) {
            return DropReason.FROM_MISMATCH;
        }
        return removed.test(new MemberId(from)) ? DropReason.FROM_REMOVED : null;
    }

    /** Returns whether Raft forwards this type without changing {@code from}. */
    private static boolean keepsFrom(MessageType type) {
        return type == MessageType.MsgProp || type == MessageType.MsgReadIndex || type == MessageType.MsgTransferLeader;
    }

    /** Validates the type, which is the only rule for an outbound group message. Returns null if it is valid. */
    public @Nullable DropReason checkType(Message m) {
        // No default case, so that a new type in raft.proto causes a compile error here.
        return switch (m.getType()) {
            case MsgProp,
                    MsgApp,
                    MsgAppResp,
                    MsgVote,
                    MsgVoteResp,
                    MsgSnap,
                    MsgHeartbeat,
                    MsgHeartbeatResp,
                    MsgTransferLeader,
                    MsgTimeoutNow,
                    MsgReadIndex,
                    MsgReadIndexResp,
                    MsgPreVote,
                    MsgPreVoteResp -> null;
            case MsgBeat,
                    MsgUnreachable,
                    MsgSnapStatus,
                    MsgCheckQuorum,
                    MsgStorageAppend,
                    MsgStorageAppendResp,
                    MsgStorageApply,
                    MsgStorageApplyResp,
                    MsgForgetLeader -> DropReason.LOCAL_TYPE;
            case MsgHup -> checkHup(m);
        };
    }

    /** Distinguishes a real MsgHup from a missing or unknown type, which protobuf also reports as MsgHup (0). */
    private @Nullable DropReason checkHup(Message m) {
        if (m.getSerializedSize() == 0) {
            return DropReason.EMPTY;
        }
        boolean isUnknown = !m.hasType()
                && !m.getUnknownFields().getField(TYPE_FIELD).getVarintList().isEmpty();
        if (!isUnknown) {
            return DropReason.LOCAL_TYPE;
        }
        return allowsUnknownTypes ? null : DropReason.UNKNOWN_TYPE;
    }
}
