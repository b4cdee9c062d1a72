package dev.rafthttp.admin.faults;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * Which messages get a fault, and which one.
 *
 * @param from the sender; empty for any
 * @param to the receiver; empty for any
 * @param group the group, or 0 for the messages of none; empty for all
 * @param types the types of the messages by name; empty for all
 * @param lane the lane on which the messages come; empty for any
 * @param probability of each of these messages, from 0 to 1
 * @param delay of {@link FaultAction#DELAY}; of {@link FaultAction#REORDER}, how long to wait for another message
 * @param jitter up to this much is added to the delay
 * @param bytesPerSecond of {@link FaultAction#THROTTLE}, for each direction by itself
 * @param limit after so many messages the rule does nothing more
 */
record FaultRule(
        Optional<MemberId> from,
        Optional<MemberId> to,
        Optional<Long> group,
        Set<String> types,
        Optional<Lane> lane,
        double probability,
        FaultAction action,
        Duration delay,
        Duration jitter,
        long bytesPerSecond,
        long limit) {

    boolean isFor(RoutedMessage message, String type, Lane arrived) {
        return (from.isEmpty() || from.get().value() == message.from())
                && (to.isEmpty() || to.get().value() == message.to())
                && (group.isEmpty() || group.get() == message.group())
                && (types.isEmpty() || types.contains(type))
                && (lane.isEmpty() || lane.get() == arrived);
    }
}
