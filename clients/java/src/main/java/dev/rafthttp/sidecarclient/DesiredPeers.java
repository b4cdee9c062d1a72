package dev.rafthttp.sidecarclient;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.sidecarclient.internal.SidecarHttp;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.client.ContentResponse;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Synchronizes the desired peer set with the sidecar, and holds outgoing messages to peers that the sidecar has not
 * added yet. Thread-safe. Lock order: this monitor, then the outbox lock. Futures are completed outside the lock.
 */
final class DesiredPeers {
    private static final Logger LOG = LoggerFactory.getLogger(DesiredPeers.class);

    /** Statuses that indicate an invalid peer set. All other failures are retried. */
    private static final Set<Integer> INVALID_SET_STATUSES = Set.of(400, 409, 413, 415);

    /**
     * The delay before a failed peer update is retried. It is shorter than an election timeout, because messages to new
     * peers are held until the update succeeds.
     */
    private static final long RETRY_MILLIS = 250;

    private final RateLimitedLogger retryLog = new RateLimitedLogger(DesiredPeers.class);
    private final SidecarHttp http;

    // The fields below are guarded by this.
    /**
     * The requested peer sets, oldest first. The last one is the desired set. Earlier sets are kept as fallbacks until
     * the sidecar accepts a later one.
     */
    private final List<PeerSet> sets = new ArrayList<>();

    /** The peers confirmed by the sidecar. */
    private final Set<MemberId> known = new HashSet<>();

    private @Nullable Outbox outbox;
    private boolean closed;

    private record PeerSet(Set<MemberId> members, String json, CompletableFuture<Void> result) {}

    DesiredPeers(SidecarHttp http) {
        this.http = http;
    }

    synchronized CompletableFuture<Void> set(Map<MemberId, List<URI>> peers, Set<MemberId> removed) {
        if (closed) {
            return CompletableFuture.failedFuture(closedException());
        }
        JsonObject byId = new JsonObject();
        peers.forEach((id, urls) -> {
            JsonObject peer = new JsonObject();
            peer.add("urls", strings(urls));
            byId.add(id.toString(), peer);
        });
        JsonObject json = new JsonObject();
        json.add("peers", byId);
        json.add("removed", strings(removed));
        PeerSet set = new PeerSet(Set.copyOf(peers.keySet()), json.toString(), new CompletableFuture<>());
        sets.add(set);
        holdMissing();
        notifyAll();
        return set.result();
    }

    private static JsonArray strings(Collection<?> values) {
        JsonArray array = new JsonArray();
        values.forEach(value -> array.add(value.toString()));
        return array;
    }

    /** Attaches a new session's outbox. {@code sidecarPeers} contains the sidecar's current peers. */
    synchronized void attach(Outbox sessionOutbox, Set<MemberId> sidecarPeers) {
        outbox = sessionOutbox;
        known.clear();
        known.addAll(sidecarPeers);
        holdMissing();
    }

    private void holdMissing() {
        Set<MemberId> missing = new HashSet<>(sets.isEmpty() ? Set.of() : last().members());
        missing.removeAll(known);
        if (outbox != null) {
            outbox.hold(missing);
        }
    }

    private PeerSet last() {
        return sets.get(sets.size() - 1);
    }

    /** Sends peer updates to the sidecar, one request at a time, until the thread is interrupted. */
    void synchronize() throws InterruptedException {
        PeerSet accepted = null;
        while (true) {
            PeerSet set = awaitOtherThan(accepted);
            accepted = null;
            try {
                ContentResponse response = http.send(HttpMethod.PUT, "/v1/peers", set.json());
                if (HttpStatus.isSuccess(response.getStatus())) {
                    accept(set).forEach(each -> each.result().complete(null));
                    accepted = set;
                    continue;
                }
                IOException failure = SidecarHttp.unexpectedStatus(response.getStatus(), response.getContentAsString());
                if (!INVALID_SET_STATUSES.contains(response.getStatus())) {
                    throw failure;
                }
                LOG.error("failed to update peers: {}", failure.getMessage());
                discard(set);
                set.result()
                        .completeExceptionally(new IllegalArgumentException("invalid peers: " + failure.getMessage()));
            } catch (IOException failure) {
                retryLog.warn("failed to update peers: {}; retrying", failure.getMessage());
                Thread.sleep(RETRY_MILLIS);
            }
        }
    }

    private synchronized PeerSet awaitOtherThan(@Nullable PeerSet accepted) throws InterruptedException {
        while (sets.isEmpty() || last().equals(accepted)) {
            wait();
        }
        // Treat members that are not in the new set as unconfirmed, because the sidecar may remove them even if we
        // never receive its response.
        known.retainAll(last().members());
        return last();
    }

    /** Marks a set as accepted, and returns it together with the sets that it supersedes. */
    private synchronized List<PeerSet> accept(PeerSet set) {
        int index = sets.indexOf(set);
        List<PeerSet> complete = List.copyOf(sets.subList(0, index + 1));
        sets.subList(0, Math.max(0, index)).clear();
        known.addAll(set.members());
        holdMissing();
        return complete;
    }

    private synchronized void discard(PeerSet set) {
        sets.remove(set);
        holdMissing();
    }

    /** Fails all incomplete futures. */
    void close() {
        List<PeerSet> open;
        synchronized (this) {
            closed = true;
            open = List.copyOf(sets);
        }
        open.forEach(set -> set.result().completeExceptionally(closedException()));
    }

    private static IllegalStateException closedException() {
        return new IllegalStateException("cannot set peers: the client is closed");
    }
}
