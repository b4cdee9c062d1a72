package dev.rafthttp.cli.sidecar;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.MemberOptions;
import dev.rafthttp.cli.options.NamedValues;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.sidecar.messages.MemberNames;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The IDs of this member, its cluster and the other members. The options give either names, from which IDs are derived
 * as in etcd, or the IDs themselves.
 *
 * @param members all members with their URLs; this member is among them if its URLs are known
 * @param names the names that the options give to members; none if they give IDs
 */
record Identity(MemberId member, ClusterId cluster, Map<MemberId, List<URI>> members, MemberNames names) {
    private static final String BY_NAME = MemberOptions.NAME + " and " + MemberOptions.INITIAL_CLUSTER;

    /** Reads the options; empty if anything is wrong with them. */
    static Optional<Identity> of(SidecarFlags flags, ValidationErrors errors) {
        if (flags.member.memberId == null && flags.member.clusterId == null && flags.member.peers == null) {
            return named(flags, errors);
        }
        none(MemberOptions.NAME, flags.member.name, errors);
        none(MemberOptions.INITIAL_CLUSTER, flags.member.initialCluster, errors);
        return given(flags, errors);
    }

    private static void none(String option, @Nullable String value, ValidationErrors errors) {
        if (value != null) {
            errors.add(
                    option,
                    value,
                    "nothing, since there is " + SidecarFlags.MEMBER_ID + ", " + SidecarFlags.CLUSTER_ID + " or "
                            + SidecarFlags.PEER);
        }
    }

    private static Optional<Identity> named(SidecarFlags flags, ValidationErrors errors) {
        MemberOptions.Cluster cluster = flags.member.check(
                ", or " + SidecarFlags.MEMBER_ID + ", " + SidecarFlags.CLUSTER_ID + " and " + SidecarFlags.PEER,
                errors);
        Map<MemberId, List<URI>> members = new LinkedHashMap<>();
        Map<MemberId, String> names = new LinkedHashMap<>();
        cluster.ids().forEach((name, id) -> {
            members.put(id, cluster.urls().getOrDefault(name, List.of()));
            names.put(id, name);
        });
        return Optional.ofNullable(cluster.self())
                .map(self -> new Identity(self, cluster.id(), members, new MemberNames(names)));
    }

    private static Optional<Identity> given(SidecarFlags flags, ValidationErrors errors) {
        String instead = ", or else " + BY_NAME;
        if (flags.member.memberId == null) {
            errors.missing(SidecarFlags.MEMBER_ID, Values.ID + instead);
        }
        if (flags.member.clusterId == null) {
            errors.missing(SidecarFlags.CLUSTER_ID, Values.ID + instead);
        }
        Optional<MemberId> self = Values.memberId(SidecarFlags.MEMBER_ID, flags.member.memberId, errors);
        Optional<ClusterId> cluster = Values.clusterId(SidecarFlags.CLUSTER_ID, flags.member.clusterId, errors);
        Map<MemberId, List<URI>> members = new LinkedHashMap<>();
        String peers = flags.member.peers == null ? null : eachNamed(String.join(",", flags.member.peers));
        NamedValues.peerUrls(SidecarFlags.PEER, peers, errors)
                .forEach((hex, urls) -> Values.memberId(SidecarFlags.PEER, hex, errors)
                        .filter(id -> members.put(id, urls) != null)
                        .ifPresent(id -> errors.add(SidecarFlags.PEER, hex, "an ID that no other member has")));
        // A --peer with an error may be this member. Then its URLs are not also reported as missing.
        boolean isSelfKnown = self.filter(members::containsKey).isPresent();
        boolean isEachRead = members.size() == NamedValues.names(peers).size();
        return self.isPresent() && cluster.isPresent() && (isSelfKnown || isEachRead)
                ? Optional.of(new Identity(self.get(), cluster.get(), members, new MemberNames(Map.of())))
                : Optional.empty();
    }

    /** Changes {@code 1=URL,URL} into {@code 1=URL,1=URL}. */
    private static String eachNamed(String peers) {
        StringBuilder all = new StringBuilder();
        String name = "";
        for (String part : peers.split(",", -1)) {
            int equals = part.indexOf('=');
            if (equals >= 0) {
                name = part.substring(0, equals + 1);
            }
            all.append(all.isEmpty() ? "" : ",").append(equals >= 0 ? part : name + part);
        }
        return all.toString();
    }
}
