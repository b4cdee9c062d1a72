package dev.rafthttp;

import dev.rafthttp.raftpb.Message;
import java.util.Objects;

/**
 * A Raft message, together with its group and the peer that sends or receives it.
 *
 * <p>A member is a process that hosts at most one replica of each group. Applications with a single Raft group use
 * {@link #NO_GROUP}. In any other group, the message's {@code from} and {@code to} fields are replica IDs, which the
 * transport ignores.
 *
 * @param peer the recipient of an outgoing message, or the sender of an incoming one. The sender is authenticated only
 *     under mutual TLS; otherwise it is the ID that the request states
 * @param group the unsigned group ID, or {@link #NO_GROUP}
 * @param message the message, which is delivered unchanged
 */
public record Envelope(MemberId peer, long group, Message message) {
    /**
     * The group ID for applications with a single Raft group. In this group, {@code from} and {@code to} are member
     * IDs, peers may be etcd members, and backpressure pauses the whole stream. Other group IDs start at 1.
     */
    public static final long NO_GROUP = 0;

    /**
     * Creates an envelope.
     *
     * @throws NullPointerException if {@code peer} or {@code message} is null
     */
    public Envelope {
        Objects.requireNonNull(peer, "peer");
        Objects.requireNonNull(message, "message");
    }

    /**
     * Wraps an ungrouped message in an envelope that is addressed to the member in its {@code to} field.
     *
     * @throws IllegalArgumentException if {@code to} is 0
     */
    public static Envelope of(Message message) {
        return new Envelope(new MemberId(message.getTo()), NO_GROUP, message);
    }
}
