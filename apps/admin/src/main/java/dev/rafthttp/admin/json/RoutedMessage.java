package dev.rafthttp.admin.json;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.math.BigInteger;

/**
 * A message with its group and the members at both ends, as those see it who watch or disturb the traffic.
 *
 * @param group unsigned, or {@link Envelope#NO_GROUP}
 * @param from a member ID, or 0. In a group, the message's own {@code from} is a replica ID
 * @param to likewise
 */
public record RoutedMessage(long group, long from, long to, Message message) {
    /** A message of no group. */
    public static RoutedMessage of(Message message) {
        return new RoutedMessage(Envelope.NO_GROUP, message.getFrom(), message.getTo(), message);
    }

    /** A message that a member sends. */
    public static RoutedMessage sentBy(MemberId member, Envelope envelope) {
        return envelope.group() == Envelope.NO_GROUP
                ? of(envelope.message())
                : new RoutedMessage(
                        envelope.group(), member.value(), envelope.peer().value(), envelope.message());
    }

    /** A message that a member receives. */
    public static RoutedMessage receivedBy(MemberId member, Envelope envelope) {
        return envelope.group() == Envelope.NO_GROUP
                ? of(envelope.message())
                : new RoutedMessage(envelope.group(), envelope.peer().value(), member.value(), envelope.message());
    }

    /**
     * Reads a group's ID, or 0 for no group.
     *
     * @throws IllegalArgumentException if it is no decimal number below 2^64
     */
    public static long parseGroup(String decimal) {
        if (!decimal.matches("0|[1-9][0-9]{0,19}") || new BigInteger(decimal).bitLength() > Long.SIZE) {
            throw new IllegalArgumentException(
                    "group " + decimal + ": expected a decimal number below 2^64, without padding");
        }
        return Long.parseUnsignedLong(decimal);
    }

    public boolean isInGroup() {
        return group != Envelope.NO_GROUP;
    }

    /** Its lane while all streams are attached. */
    public Lane lane() {
        return isInGroup() ? Lane.inGroup(message.getType()) : Lane.of(message.getType());
    }

    /** The message with its addressee, which must not be 0. */
    public Envelope toEnvelope() {
        return new Envelope(new MemberId(to), group, message);
    }
}
