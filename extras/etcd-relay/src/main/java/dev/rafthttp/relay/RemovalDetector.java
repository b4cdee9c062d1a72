package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.discovery.MemberListClient;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Removes members from the {@link Membership} once the cluster confirms their removal. It is not enough that a member
 * is missing from a member list, because the list may be stale. The member that served the list (the witness) must also
 * respond with 410 to a request on behalf of the missing member. Not thread-safe.
 */
final class RemovalDetector {
    /**
     * The maximum number of rounds between confirmation requests. The requests back off exponentially, because etcd
     * logs each one.
     */
    private static final int MAX_BACKOFF_ROUNDS = 64;

    private final Topology topology;
    private final Membership membership;
    private final MemberListClient client;

    /**
     * For each witness and member, the number of consecutive rounds in which the member was missing from the witness's
     * list.
     */
    private Map<Absence, Integer> absences = Map.of();

    private record Absence(RelayMember witness, MemberId member) {}

    RemovalDetector(Topology topology, Membership membership, MemberListClient client) {
        this.topology = topology;
        this.membership = membership;
        this.client = client;
    }

    /**
     * Processes the member lists of one round, blocking while it requests confirmations. A member cannot confirm its
     * own removal, because a removed leader must still send messages until the others have committed the change.
     */
    void removeConfirmed(Map<RelayMember, MemberList> lists) {
        Set<MemberId> known = new LinkedHashSet<>(membership.former());
        membership.all().forEach(member -> known.add(member.id()));
        known.removeIf(id -> topology.isLocal(id) || membership.isRejected(id));
        Map<Absence, Integer> counted = new LinkedHashMap<>();
        lists.forEach((witness, list) -> known.stream()
                .filter(id -> !id.equals(witness.id()) && list.find(id).isEmpty())
                .map(id -> new Absence(witness, id))
                .forEach(absence -> counted.put(absence, absences.getOrDefault(absence, 0) + 1)));
        absences = counted;
        counted.forEach((absence, count) -> {
            // Do not ask for confirmation the first time a member is missing, because the witness may be replaying its
            // log or lagging briefly.
            boolean isDue = count > 1 && (Integer.bitCount(count) == 1 || count % MAX_BACKOFF_ROUNDS == 0);
            if (isDue
                    && !membership.isRejected(absence.member())
                    && client.confirmsRemoval(absence.witness(), topology, absence.member())
                            .join()) {
                membership.removeConfirmed(absence.member(), absence.witness().id());
            }
        });
    }
}
