package dev.rafthttp.cli.options;

import dev.rafthttp.ClusterId;
import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.config.ValidationErrors;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name one member and its cluster. They are those of etcd. */
public class MemberOptions extends ClusterOptions {
    public static final String NAME = "--name";

    @Option(names = NAME, paramLabel = "NAME", description = "this member, a name in " + INITIAL_CLUSTER)
    public @Nullable String name;

    /**
     * The members that the options name, with the IDs that etcd derives.
     *
     * @param self this member; null if the options do not say which one it is
     * @param ids the IDs by name
     * @param urls the peer URLs by name, for the same names
     */
    public record Cluster(@Nullable MemberId self, Map<String, MemberId> ids, Map<String, List<URI>> urls) {
        /** The cluster's ID. */
        public ClusterId id() {
            return ClusterIdentity.clusterId(ids.values());
        }
    }

    /**
     * Derives the IDs, and adds what is wrong to the errors.
     *
     * @param instead the options that may be given instead; added to the message that {@code --initial-cluster} is
     *     missing
     */
    public Cluster check(String instead, ValidationErrors errors) {
        Map<String, List<URI>> urls = NamedValues.peerUrls(INITIAL_CLUSTER, initialCluster, errors);
        if (names().isEmpty()) {
            errors.missing(INITIAL_CLUSTER, "NAME=" + HttpUrl.EXPECTED_OF_PEER + " of every member" + instead);
        }
        if (name == null) {
            errors.missing(NAME, "a name in " + INITIAL_CLUSTER);
        } else if (!names().isEmpty() && !names().contains(name)) {
            errors.add(NAME, name, "a name in " + INITIAL_CLUSTER);
        }
        Map<String, MemberId> ids = new LinkedHashMap<>();
        urls.forEach((each, of) -> {
            MemberId id = ClusterIdentity.memberId(of, token);
            if (ids.containsValue(id)) {
                errors.add(INITIAL_CLUSTER, each + "=" + of, "URLs that no other member has");
            }
            ids.put(each, id);
        });
        return new Cluster(name == null ? null : ids.get(name), ids, urls);
    }
}
