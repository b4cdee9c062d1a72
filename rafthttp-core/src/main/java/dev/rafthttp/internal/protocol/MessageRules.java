package dev.rafthttp.internal.protocol;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which messages one member may exchange with others. etcd checks only a part of this; it checks {@code to}
 * since 3.4.32, 3.5.14 and 3.6.0.
 *
 * <ul>
 *   <li>{@code to} is the member that receives.
 *   <li>{@code from} is the member that sends, except in MsgProp, MsgReadIndex and MsgTransferLeader. Raft forwards the
 *       first two with the {@code from} of the member that first took them, and MsgTransferLeader with that of the
 *       member that is to lead. Those three may be from any member that has not been removed. That member need not be a
 *       known peer, because the sender may learn of a new member before the receiver does.
 *   <li>Types that Raft only sends to itself are refused.
 *   <li>A msgapp stream carries only MsgApp, and {@code POST /raft/snapshot} only MsgSnap.
 *   <li>A message of zero bytes is refused.
 *   <li>A type whose number is not known here is allowed only on request, because protobuf's getter returns MsgHup for it.
 * </ul>
 *
 * <p>The rules apply to decoded messages, so a refused message never ends its stream. They allocate nothing, except for
 * a message that was forwarded for another member. Immutable. Any thread.
 */
public final class MessageRules {
    private static final int TYPE_FIELD = Message.TYPE_FIELD_NUMBER;

    private final MemberId local;
    private final Predicate<MemberId> removed;
    private final boolean allowsUnknownTypes;

    /**
     * @param local the member that sends or receives the messages
     * @param removed whether a member has been removed from the cluster, as {@code RaftCallback.isIdRemoved}. Must not
     *     block
     * @param allowsUnknownTypes whether a type with an unknown number passes
     */
    public MessageRules(MemberId local, Predicate<MemberId> removed, boolean allowsUnknownTypes) {
        this.allowsUnknownTypes = allowsUnknownTypes;
        this.local = local;
        this.removed = removed;
    }

    /**
     * Checks a message that came to the local member.
     *
     * @param sender the peer that sent the stream or post
     * @param lane the lane on which it came
     * @return why the message is refused; null if Raft may have it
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

    /**
     * Checks a message that came to the local member by {@code POST /raft/snapshot}, as {@link #checkReceived} does.
     *
     * @return why it is refused; null if its data may be stored and Raft may have it
     */
    public @Nullable DropReason checkReceivedSnapshot(Message m, MemberId sender) {
        DropReason wrongType = checkType(m);
        if (wrongType != null) {
            return wrongType;
        }
        return m.getType() == MessageType.MsgSnap ? checkMembers(m, sender) : DropReason.WRONG_LANE;
    }

    /**
     * Checks a message of a group. Its {@code from} and {@code to} are replica IDs, of which only its Raft knows.
     *
     * @param lane {@link Lane#PIPELINE} for the message of an upload
     * @return why it is refused; null if Raft may have it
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

    /** Checks a message of a group that the local member's own node wants to send. Returns why it is not sent; null if it may be. */
    public @Nullable DropReason checkSentInGroup(Message m) {
        return checkType(m);
    }

    /**
     * Checks a message that the local member's own node wants to send. Does not check whether {@code to} is a peer.
     *
     * @return why it is not sent; null if it may be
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

    /** Whether Raft forwards messages of a type without changing {@code from}. */
    private static boolean keepsFrom(MessageType type) {
        return type == MessageType.MsgProp || type == MessageType.MsgReadIndex || type == MessageType.MsgTransferLeader;
    }

    private @Nullable DropReason checkType(Message m) {
        // There is no default, so that after a new type in raft.proto this does not compile until the type is listed.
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

    /**
     * Checks what the getter calls MsgHup, whose number is 0. It also says so if there is no type, or one with an
     * unknown number.
     */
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
