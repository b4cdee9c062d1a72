package dev.rafthttp.relay;

import dev.rafthttp.ClusterId;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.ListedMember;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.discovery.MemberListClient;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the {@link Identity} of a relay started without {@code --initial-cluster}. Tries the state directory
 * first, then the targets, and finally the uplinks. The uplinks are needed for a new local member, which cannot start
 * until its relay is running. Runs on the startup thread.
 *
 * @param local the name or ID of the local member, or empty for a standalone relay
 * @param cluster the expected cluster, or empty to accept any
 */
public record IdentityLookup(
        DiscoveryOptions discovery,
        Optional<String> local,
        Optional<ClusterId> cluster,
        Optional<PeerTls> tls,
        Optional<URI> forwardProxy,
        Path stateDir) {
    private static final Logger LOG = LoggerFactory.getLogger(IdentityLookup.class);

    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    /** Signals that the lookup should be retried. */
    private static final class RetryableException extends Exception {
        private static final long serialVersionUID = 1;

        RetryableException(String reason) {
            super(reason);
        }
    }

    /**
     * Retries the lookup until it succeeds, and logs the reason for waiting.
     *
     * @return the identity, or empty if {@code stop} is counted down first
     * @throws dev.rafthttp.admin.state.StateFileException if the state is unreadable or belongs to another relay
     */
    public Optional<Identity> await(CountDownLatch stop) throws InterruptedException {
        Optional<Identity> saved = saved();
        if (saved.isPresent()) {
            return saved;
        }
        try (RelayThreads threads = new RelayThreads();
                MemberListClient client = new MemberListClient(tls, forwardProxy, local.isEmpty(), threads)) {
            threads.start();
            String logged = "";
            do {
                try {
                    return Optional.of(lookUp(client));
                } catch (RetryableException e) {
                    String reason = String.valueOf(e.getMessage());
                    if (!reason.equals(logged)) {
                        LOG.warn("cannot discover the cluster: {}; retrying", reason);
                    }
                    logged = reason;
                }
            } while (!stop.await(RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS));
            return Optional.empty();
        }
    }

    /** Returns the identity in the state directory, if there is one. */
    public Optional<Identity> saved() {
        return new ClusterFile(stateDir).identity(local, cluster);
    }

    private Identity lookUp(MemberListClient client) throws RetryableException {
        List<MemberListClient.Reply> replies = new ArrayList<>(joinAll(discovery.targets().values().stream()
                .flatMap(List::stream)
                .map(target -> client.fetchFromTarget(target, Optional.empty()))));
        if (replies.stream().allMatch(reply -> reply.list().isEmpty())) {
            replies.addAll(joinAll(discovery.uplinks().values().stream().map(client::fetchViaUplink)));
        }
        Set<ClusterId> clusters = replies.stream()
                .flatMap(reply -> reply.list().stream())
                .map(MemberList::cluster)
                .filter(found -> cluster.orElse(found).equals(found))
                .collect(Collectors.toSet());
        if (clusters.size() != 1) {
            throw new RetryableException((clusters.isEmpty()
                            ? "no member list received"
                                    + cluster.map(id -> " for cluster " + id).orElse("")
                            : "conflicting cluster IDs")
                    + " (" + describe(replies) + ")");
        }
        // Prefer the longest list, because a stale list is usually missing the newest member.
        MemberList list = replies.stream()
                .flatMap(reply -> reply.of(clusters.iterator().next()).stream())
                .max(Comparator.comparingInt(each -> each.members().size()))
                .orElseThrow();
        return local.isPresent() ? localIdentity(local.get(), list) : standaloneIdentity(list);
    }

    private static List<MemberListClient.Reply> joinAll(Stream<CompletableFuture<MemberListClient.Reply>> requests) {
        return requests.toList().stream().map(CompletableFuture::join).toList();
    }

    private static String describe(List<MemberListClient.Reply> replies) {
        return replies.stream()
                .map(reply -> reply.url()
                        + reply.list()
                                .map(list -> " belongs to cluster " + list.cluster())
                                .orElse(": " + reply.failure()))
                .collect(Collectors.joining("; "));
    }

    private Identity standaloneIdentity(MemberList list) throws RetryableException {
        if (list.members().stream()
                .noneMatch(member -> discovery.targets().keySet().stream().anyMatch(member::hasNameOrId))) {
            throw new RetryableException("no member matches --targets: " + describe(list));
        }
        return new Identity(list.cluster(), Optional.empty(), List.of(), Optional.of(list));
    }

    private Identity localIdentity(String name, MemberList list) throws RetryableException {
        List<ListedMember> found = list.members().stream()
                .filter(member -> member.hasNameOrId(name))
                .toList();
        if (found.isEmpty()) {
            // WIRE: "etcdctl member add" does not send the member's name, so a new member is unnamed until it has
            // joined.
            found = list.members().stream()
                    .filter(member -> member.name().isEmpty())
                    .toList();
        }
        if (found.size() != 1) {
            throw new RetryableException("--local " + name + " matches " + found.size() + " members: " + describe(list)
                    + (found.isEmpty() ? "; run \"etcdctl member add\" first" : "; specify the member ID"));
        }
        ListedMember member = found.get(0);
        URI target = discovery.targetsOf(name, member).stream()
                .findFirst()
                .orElseThrow(() -> new RetryableException(
                        "cannot derive a target URL: --target-port-offset yields no valid port for peer URLs "
                                + member.peerUrls()));
        return new Identity(
                list.cluster(),
                Optional.of(member.id()),
                List.of(new RelayMember(member.id(), name, List.of(), target, member.learner())),
                Optional.of(list));
    }

    private static String describe(MemberList list) {
        return "cluster " + list.cluster() + " contains "
                + list.members().stream()
                        .map(member -> member.name().orElse("<unnamed>") + " (" + member.id() + ")")
                        .collect(Collectors.joining(", "));
    }
}
