package dev.rafthttp.admin.faults;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * A message filter and the fault to inject into matching messages.
 *
 * @param from the sender, or empty to match any
 * @param to the receiver, or empty to match any
 * @param group the group, 0 for ungrouped messages, or empty to match any
 * @param types the message type names, or empty to match any
 * @param lane the inbound lane, or empty to match any
 * @param probability the probability that the rule fires for a matching message, from 0 to 1
 * @param delay the delay for {@link FaultAction#DELAY}, or the maximum hold time for {@link FaultAction#REORDER}
 * @param jitter the maximum random addition to the delay
 * @param bytesPerSecond the rate of each directed link for {@link FaultAction#THROTTLE}
 * @param limit the maximum number of times that the rule fires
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

    boolean matches(RoutedMessage message, String type, Lane inboundLane) {
        return (from.isEmpty() || from.get().value() == message.from())
                && (to.isEmpty() || to.get().value() == message.to())
                && (group.isEmpty() || group.get() == message.group())
                && (types.isEmpty() || types.contains(type))
                && (lane.isEmpty() || lane.get() == inboundLane);
    }
}
