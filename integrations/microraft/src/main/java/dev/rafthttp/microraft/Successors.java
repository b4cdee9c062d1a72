package dev.rafthttp.microraft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import io.microraft.RaftEndpoint;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;

/** Spreads the leaderships that a member gives up, in all of its groups, over the other members. Thread-safe. */
final class Successors {
    private final LongFunction<MemberId> memberOf;

    /** When each member was last chosen as a successor, so that the next transfer prefers another. */
    @GuardedBy("this") private final Map<MemberId, Long> lastChosen = new HashMap<>();

    @GuardedBy("this") private long choices;

    /** @param memberOf maps a replica ID to the member that hosts the replica */
    Successors(LongFunction<MemberId> memberOf) {
        this.memberOf = memberOf;
    }

    /** Returns the candidate whose member was chosen least recently, or empty if there is no candidate. */
    Optional<RaftEndpoint> choose(Collection<RaftEndpoint> candidates) {
        Map<MemberId, RaftEndpoint> byMember = new HashMap<>();
        candidates.forEach(replica -> byMember.put(memberOf.apply(MemberEndpoint.idOf(replica)), replica));
        return chooseMember(byMember.keySet()).map(byMember::get);
    }

    private synchronized Optional<MemberId> chooseMember(Collection<MemberId> members) {
        Map<MemberId, Long> history = lastChosen;
        Optional<MemberId> chosen =
                members.stream().min(Comparator.comparingLong(member -> history.getOrDefault(member, 0L)));
        if (chosen.isPresent()) {
            lastChosen.put(chosen.get(), ++choices);
        }
        return chosen;
    }
}
