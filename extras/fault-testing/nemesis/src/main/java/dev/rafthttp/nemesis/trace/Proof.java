package dev.rafthttp.nemesis.trace;

import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.Observation;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.safety.SafetyViolation;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * One of the two messages that prove a violation.
 *
 * @param number 1 or 2
 * @param position the message's position in the trace, or {@link #MISSING}
 */
record Proof(int number, Observation observation, int position) {
    static final int MISSING = -1;

    /** A message is traced just before it is checked. This allows for a long pause in between. */
    private static final long MAX_LAG_MILLIS = 5_000;

    /** The checker may name the receiver of an earlier message, so another receiver only counts as this much lag. */
    private static final long OTHER_RECEIVER_MILLIS = 5;

    private static final Pattern ENTRY = Pattern.compile("\\bentry (\\d{1,18})\\b");

    /** Finds both messages of a violation among those of its group, which are sorted by time. */
    static List<Proof> locate(SafetyViolation violation, List<Arrow> arrows) {
        if (violation.property() == SafetyProperty.STATE_MACHINE_SAFETY) {
            // Its evidence consists of the nodes' reports.
            return List.of();
        }
        boolean namesOwnEntry = violation.property().needsHistory();
        Observation one = violation.first();
        Observation other = violation.second();
        int first = find(one, entryIn(namesOwnEntry ? one.says() : violation.description()), arrows, MISSING);
        // Only this property is violated by a message that contradicts itself.
        int second = violation.property() == SafetyProperty.CURRENT_TERM
                ? first
                : find(other, entryIn(namesOwnEntry ? other.says() : violation.description()), arrows, first);
        return List.of(new Proof(1, one, first), new Proof(2, other, second));
    }

    private static Optional<Long> entryIn(String text) {
        Matcher named = ENTRY.matcher(text);
        return named.find() ? Optional.of(Long.parseLong(named.group(1))) : Optional.empty();
    }

    private static int find(Observation seen, Optional<Long> entry, List<Arrow> arrows, int excluded) {
        Comparator<Arrow> bestFirst = Comparator.comparing(
                        (Arrow arrow) -> entry.filter(arrow::mentions).isEmpty())
                .thenComparingLong(arrow -> lag(seen, arrow) + (hasReceiver(seen, arrow) ? 0 : OTHER_RECEIVER_MILLIS))
                .thenComparing(Arrow.BY_TIME);
        return IntStream.range(0, arrows.size())
                .filter(at -> at != excluded && matches(seen, arrows.get(at)))
                .boxed()
                .min(Comparator.comparing(arrows::get, bestFirst))
                .orElse(MISSING);
    }

    private static boolean matches(Observation seen, Arrow arrow) {
        return arrow.fromReplica() == seen.from().value()
                && arrow.term() == seen.term()
                && arrow.type().equals(seen.type().name())
                && !arrow.isUnchecked()
                && !arrow.isRepeat()
                && lag(seen, arrow) >= 0
                && lag(seen, arrow) <= MAX_LAG_MILLIS
                && (seen.type() != MessageType.MsgVoteResp || (arrow.isVote() && hasReceiver(seen, arrow)));
    }

    private static boolean hasReceiver(Observation seen, Arrow arrow) {
        return arrow.toReplica() == seen.to().value();
    }

    private static long lag(Observation seen, Arrow arrow) {
        return seen.time().toEpochMilli() - arrow.epochMillis();
    }

    boolean isFound() {
        return position != MISSING;
    }
}
