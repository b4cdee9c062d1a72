package dev.rafthttp;

import dev.rafthttp.raftpb.Message;
import java.util.Objects;

/**
 * A Raft message with its group and the member at the other end.
 *
 * <p>A member is a process, and has at most one replica of each group. A program with a single Raft group uses
 * {@link #NO_GROUP}. In any other group, the message's {@code from} and {@code to} are replica IDs, which the transport
 * neither reads nor checks.
 *
 * @param peer when sending, the member that the message goes to. When receiving, the member that sent it,
 *     authenticated as its stream or post was
 * @param group the group's ID, unsigned; or {@link #NO_GROUP}
 * @param message is delivered unchanged
 */
public record Envelope(MemberId peer, long group, Message message) {
    /**
     * The group of a program that has only one: {@code from} and {@code to} are member IDs, etcd can be the other end,
     * and backpressure holds the whole stream. Number other groups from 1.
     */
    public static final long NO_GROUP = 0;

    /** @throws NullPointerException if the peer or the message is null */
    public Envelope {
        Objects.requireNonNull(peer, "peer");
        Objects.requireNonNull(message, "message");
    }

    /**
     * Addresses a message of {@link #NO_GROUP} to the member in its {@code to} field.
     *
     * @throws IllegalArgumentException if {@code to} is 0
     */
    public static Envelope of(Message message) {
        return new Envelope(new MemberId(message.getTo()), NO_GROUP, message);
    }
}
