package dev.rafthttp.admin.json;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.math.BigInteger;

/**
 * A message together with its group, sender and receiver. Taps and interceptors match on these fields.
 *
 * @param group the unsigned group ID, or {@link Envelope#NO_GROUP}
 * @param from the sending member's ID, or 0. In a group, the message's own {@code from} is a replica ID
 * @param to the receiving member's ID, or 0. In a group, the message's own {@code to} is a replica ID
 */
public record RoutedMessage(long group, long from, long to, Message message) {
    /** Wraps a message that belongs to no group. */
    public static RoutedMessage of(Message message) {
        return new RoutedMessage(Envelope.NO_GROUP, message.getFrom(), message.getTo(), message);
    }

    /** Wraps a message sent by the given member. */
    public static RoutedMessage sentBy(MemberId member, Envelope envelope) {
        return envelope.group() == Envelope.NO_GROUP
                ? of(envelope.message())
                : new RoutedMessage(
                        envelope.group(), member.value(), envelope.peer().value(), envelope.message());
    }

    /** Wraps a message received by the given member. */
    public static RoutedMessage receivedBy(MemberId member, Envelope envelope) {
        return envelope.group() == Envelope.NO_GROUP
                ? of(envelope.message())
                : new RoutedMessage(envelope.group(), envelope.peer().value(), member.value(), envelope.message());
    }

    /**
     * Parses a group ID, where 0 means no group.
     *
     * @throws IllegalArgumentException if the text is not a decimal number below 2^64
     */
    public static long parseGroup(String decimal) {
        if (!decimal.matches("0|[1-9][0-9]{0,19}") || new BigInteger(decimal).bitLength() > Long.SIZE) {
            throw new IllegalArgumentException(
                    "invalid group " + decimal + ": expected a decimal number below 2^64 without leading zeros");
        }
        return Long.parseUnsignedLong(decimal);
    }

    public boolean isInGroup() {
        return group != Envelope.NO_GROUP;
    }

    /** Returns the lane that the message uses when all streams are attached. */
    public Lane lane() {
        return isInGroup() ? Lane.inGroup(message.getType()) : Lane.of(message.getType());
    }

    /** Returns an envelope addressed to the receiving member, whose ID must not be 0. */
    public Envelope toEnvelope() {
        return new Envelope(new MemberId(to), group, message);
    }
}
