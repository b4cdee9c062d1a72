package dev.rafthttp.interop.follower;

import dev.rafthttp.ClusterId;
import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The initial members of a cluster.
 *
 * @param urls the peer URLs by member name
 */
public record Founders(Map<String, URI> urls, String token) {

    public URI url(String name) {
        return Objects.requireNonNull(urls.get(name), name);
    }

    public MemberId id(String name) {
        return ClusterIdentity.memberId(List.of(url(name)), token);
    }

    public ClusterId cluster() {
        return ClusterIdentity.clusterId(urls.keySet().stream().map(this::id).toList());
    }

    /** Returns the {@code --initial-cluster*} options for etcd or a sidecar. */
    public List<String> options() {
        return List.of(
                urls.entrySet().stream()
                        .map(each -> each.getKey() + "=" + each.getValue())
                        .collect(Collectors.joining(",", "--initial-cluster=", "")),
                "--initial-cluster-token=" + token);
    }
}
