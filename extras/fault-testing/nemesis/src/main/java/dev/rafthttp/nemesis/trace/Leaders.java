package dev.rafthttp.nemesis.trace;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.safety.SafetyChecker;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Who leads which term of one group, as far as its messages show. The nemesis aims its faults with this view, and the
 * diagram draws it. A term can have several leaders: through a bug, or in openraft, where only the last is followed.
 * Not thread-safe.
 */
public final class Leaders {

    private final int maxTerms;
    private final NavigableMap<Long, Map<Long, Leadership>> terms = new TreeMap<>();

    /** The member that {@link #current} describes. */
    private @Nullable Long followed;

    /** A member's time as the leader of a term, from its first to its last message, in the caller's unit. */
    public record Leadership(long member, long term, long first, long last) {}

    /** @param maxTerms the number of the highest terms to retain */
    public Leaders(int maxTerms) {
        this.maxTerms = maxTerms;
    }

    /** Returns whether only the leader of a message's term would send it. */
    public static boolean isFromLeader(Message message) {
        return switch (message.getType()) {
            case MsgApp, MsgHeartbeat, MsgTimeoutNow -> message.getTerm() > 0 && !SafetyChecker.isUnchecked(message);
            default -> false;
        };
    }

    /** Records a message {@linkplain #isFromLeader from a leader}. Returns whether it begins the highest term. */
    public boolean led(long member, long term, long time) {
        boolean isNew = terms.isEmpty() || term > terms.lastKey();
        if (isNew) {
            followed = member;
        }
        terms.computeIfAbsent(term, any -> new LinkedHashMap<>())
                .merge(
                        member,
                        new Leadership(member, term, time, time),
                        (known, next) -> new Leadership(member, term, known.first, time));
        if (terms.size() > maxTerms) {
            terms.pollFirstEntry();
        }
        return isNew;
    }

    /** Records that a member has accepted a message from this leader. */
    public void followed(Leadership leader) {
        if (leader.term == terms.lastKey()) {
            followed = leader.member;
        }
    }

    /** Returns the leader of the highest term that has had one. It may have stepped down since. */
    public Optional<Leadership> current() {
        return Optional.ofNullable(followed).flatMap(this::inHighestTerm);
    }

    public Optional<Leadership> inHighestTerm(long member) {
        return Optional.ofNullable(terms.lastEntry())
                .map(term -> term.getValue().get(member));
    }

    /** Returns all leaderships, by term. */
    public List<Leadership> all() {
        return terms.values().stream().flatMap(term -> term.values().stream()).toList();
    }
}
