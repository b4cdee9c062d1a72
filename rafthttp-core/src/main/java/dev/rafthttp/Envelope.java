package dev.rafthttp;

import dev.rafthttp.raftpb.Message;
import java.util.Objects;

/**
 * A message of one of many Raft groups that share a transport, with the member at the other end.
 *
 * <p>A member is a process, and has at most one replica of each group. Inside a group, the message's {@code from} and {@code to} are
 * replica IDs. The transport neither reads nor checks them.
 *
 * @param peer when sending, the member that the message goes to. When receiving, the member that has sent it, authenticated as its
 *     stream or upload was
 * @param group the group's ID, unsigned; or {@link #NO_GROUP}
 * @param message is delivered unchanged
 */
public record Envelope(MemberId peer, long group, Message message) {
    /**
     * The message belongs to no group, like that of {@link RaftTransport#send(Message)}: {@code from} and {@code to} are member IDs,
     * etcd can be the other end, and backpressure holds the whole stream. So number groups from 1.
     */
    public static final long NO_GROUP = 0;

    /** @throws NullPointerException if the peer or the message is null */
    public Envelope {
        Objects.requireNonNull(peer, "peer");
        Objects.requireNonNull(message, "message");
    }
}
