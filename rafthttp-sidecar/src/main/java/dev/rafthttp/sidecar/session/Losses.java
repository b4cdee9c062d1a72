package dev.rafthttp.sidecar.session;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.session.Loss;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The loss reports that wait to be written to the node. Reports with the same member and reason are merged, so a node
 * that does not read cannot make them grow. Thread-safe.
 */
final class Losses {
    /**
     * The maximum number of waiting reports, and of groups in all of them. A further group widens its report to all
     * groups, as in the library.
     */
    static final int MAX_PENDING = (int) Math.min(1 << 16, MemoryBudget.HEAP_BYTES >> 13);

    @GuardedBy("this") private final Map<Key, Pending> pending = new LinkedHashMap<>();

    @GuardedBy("this") private int groups;

    private record Key(long member, DropReason reason) {}

    private static final class Pending {
        private final Set<Long> groups = new LinkedHashSet<>();
        private boolean isAllGroups;
        private String detail = "";
    }

    /** @param group the affected group, or {@link Envelope#NO_GROUP} for all of them */
    synchronized void add(long member, long group, DropReason reason, String detail) {
        Key key = new Key(member, reason);
        if (pending.size() >= MAX_PENDING && !pending.containsKey(key)) {
            // Only messages to thousands of unknown members can cause this many reports.
            return;
        }
        Pending report = pending.computeIfAbsent(key, any -> new Pending());
        if (report.detail.isEmpty()) {
            report.detail = detail;
        }
        if (group == Envelope.NO_GROUP || (groups >= MAX_PENDING && !report.groups.contains(group))) {
            report.isAllGroups = true;
        } else if (report.groups.add(group)) {
            groups++;
        }
    }

    /** Removes the waiting reports and passes them to a consumer, which is called with the lock held. */
    synchronized void drainTo(Consumer<Loss> consumer) {
        pending.forEach((key, report) -> consumer.accept(Loss.newBuilder()
                .setMember(key.member)
                .addAllGroups(report.isAllGroups ? Set.of() : report.groups)
                .setReason(key.reason.label())
                .setDetail(report.detail)
                .build()));
        pending.clear();
        groups = 0;
    }
}
