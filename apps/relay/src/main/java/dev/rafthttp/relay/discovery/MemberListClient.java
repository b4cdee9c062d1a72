package dev.rafthttp.relay.discovery;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.tls.TlsFilesException;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.SystemScheduler;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.TargetVerifier.Verdict;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.client.CompletableResponseListener;
import org.eclipse.jetty.client.ContentResponse;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.util.component.LifeCycle;

/** Asks members for their lists of members. Thread-safe. */
public final class MemberListClient implements AutoCloseable {
    /** A member that hangs delays what the others have to say by this long. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** In a request to an uplink, asks for the uplinks that its relay knows. The response has one {@code ID=URL} each. */
    public static final String UPLINKS = "X-Rafthttp-Uplinks";

    /** No member has this ID. */
    private static final String NOBODY = "0";

    /** The tag of a request to whoever listens. A certificate is not compared with it. */
    private static final MemberId ANYBODY = new MemberId(1);

    private final Optional<PeerTls> tls;
    private final Optional<URI> forwardProxy;
    private final boolean isAlone;
    private final RelayThreads threads;
    private final SystemScheduler timer;

    /** Made when first needed. Guarded by this, as is {@link #closed}. */
    private final Map<Way, HttpClient> clients = new HashMap<>();

    private boolean closed;

    /** @param isBound whether the certificate must be that of a given member, and not only of the host */
    private record Way(boolean isBound, Optional<URI> forwardProxy) {}

    /**
     * What was asked, and what came of it.
     *
     * @param list empty if there was no response, or a wrong one
     * @param uplinks the uplinks that another relay knows, if it was asked for them
     * @param failure why there is no list
     */
    public record Reply(
            URI url, boolean responded, Optional<MemberList> list, Map<MemberId, URI> uplinks, String failure) {
        static Reply failed(URI url, String failure) {
            return new Reply(url, false, Optional.empty(), Map.of(), failure);
        }

        /** The list, if it is of this cluster. */
        public Optional<MemberList> of(ClusterId cluster) {
            return list.filter(found -> found.cluster().equals(cluster));
        }

        /** Why there is no list of this cluster. */
        public String whyNotOf(ClusterId cluster) {
            return list.map(found -> "it belongs to cluster " + found.cluster() + ", not to " + cluster)
                    .orElse(failure);
        }
    }

    /**
     * @param isAlone whether targets are behind the forward proxy, as uplinks always are
     * @param threads shared, and neither started nor stopped here
     */
    public MemberListClient(Optional<PeerTls> tls, Optional<URI> forwardProxy, boolean isAlone, RelayThreads threads) {
        this.tls = tls;
        this.forwardProxy = forwardProxy;
        this.isAlone = isAlone;
        this.threads = threads;
        this.timer = new SystemScheduler(threads.timer());
    }

    /**
     * Asks a target. Never completes exceptionally.
     *
     * @param member whose certificate it must have; empty if that is not known yet
     */
    public CompletableFuture<Reply> askTarget(URI target, Optional<MemberId> member) {
        return list(target, request(target, Protocol.MEMBERS_PATH, member, isAlone));
    }

    /** Asks the member behind an uplink, whose relay forwards the request. Never completes exceptionally. */
    public CompletableFuture<Reply> askThrough(URI uplink) {
        return askThrough(uplink, Optional.empty());
    }

    /**
     * Like {@link #askThrough(URI)}; the reply also lists the uplinks that the relay knows.
     *
     * @param member the member whose certificate the relay must have; empty if it is not known
     */
    public CompletableFuture<Reply> askThrough(URI uplink, Optional<MemberId> member) {
        return list(
                uplink,
                request(uplink, Protocol.MEMBERS_PATH, member, true).headers(headers -> headers.put(UPLINKS, "?1")));
    }

    /**
     * Asks a member's target whether it is that member. Never completes exceptionally.
     *
     * <p>WIRE: no response of etcd names the responder. But a member is the only one in its own list that is not its
     * peer, so it responds with 404 to a stream request in its own name, and with 412 to those in the others' names.
     */
    public CompletableFuture<Verdict> identify(RelayMember member, ClusterId cluster) {
        return askTarget(member.nextHop(), Optional.of(member.id()))
                .thenCompose(reply -> reply.of(cluster)
                        .map(list -> identify(member, list))
                        .orElseGet(() -> CompletableFuture.completedFuture(
                                reply.responded() ? Verdict.UNLISTED : Verdict.NO_RESPONSE)))
                .exceptionally(failure -> Verdict.NO_RESPONSE);
    }

    private CompletableFuture<Verdict> identify(RelayMember member, MemberList list) {
        if (list.find(member.id()).isPresent()) {
            return isItself(member, list.cluster(), member.id())
                    .thenApply(isItself -> isItself ? Verdict.MATCH : Verdict.MISMATCH);
        }
        // A member that restarts before it has applied its own addition does not list itself.
        return list.members().stream()
                .map(other -> isItself(member, list.cluster(), other.id()))
                .reduce(CompletableFuture.completedFuture(false), (a, b) -> a.thenCombine(b, Boolean::logicalOr))
                .thenApply(isOther -> isOther ? Verdict.MISMATCH : Verdict.MATCH);
    }

    private CompletableFuture<Boolean> isItself(RelayMember at, ClusterId cluster, MemberId listed) {
        return requestStream(at, cluster, listed, isAlone)
                .thenApply(response -> response.getStatus() == Refusal.SENDER_NOT_FOUND.status());
    }

    /**
     * Whether a target, or the relay at an uplink, confirms that a member has been removed; false if it does not respond.
     *
     * <p>WIRE: etcd remembers removed IDs for ever, and responds to their requests for a stream with 410. A member that
     * is merely behind responds with 404. It checks the addressee last, so a request that names none never opens a
     * stream.
     */
    public CompletableFuture<Boolean> confirmsRemoval(RelayMember witness, Topology topology, MemberId member) {
        ClusterId cluster = topology.cluster();
        return requestStream(witness, cluster, member, !topology.isLocal(witness.id()))
                .handle((response, failure) -> failure == null
                        && Refusal.meaning(
                                        Refusal.Asked.STREAM,
                                        cluster,
                                        response.getHeaders()::get,
                                        response.getStatus(),
                                        "")
                                == Refusal.Meaning.REMOVED);
    }

    /** Requests a stream in a member's name. The request names no addressee, so it is always rejected. */
    private CompletableFuture<ContentResponse> requestStream(
            RelayMember at, ClusterId cluster, MemberId from, boolean isProxied) {
        return send(request(at.nextHop(), Protocol.pullPath(StreamType.MESSAGE, from), Optional.of(at.id()), isProxied)
                .headers(headers -> headers.put(Protocol.CLUSTER_ID, cluster.toString())
                        .put(Protocol.SERVER_FROM, from.toString())
                        .put(Protocol.SERVER_VERSION, ServerVersion.DEFAULT.toString())
                        .put(Protocol.MIN_CLUSTER_VERSION, ServerVersion.MIN_CLUSTER.toString())
                        .put(Protocol.RAFT_TO, NOBODY)));
    }

    private Request request(URI url, String path, Optional<MemberId> member, boolean isProxied) {
        Way way = new Way(member.isPresent() && tls.isPresent(), forwardProxy.filter(proxy -> isProxied));
        return AnyHostClient.closingOnRefusal(client(way).newRequest(url.resolve(path)))
                .tag(member.orElse(ANYBODY))
                .timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static CompletableFuture<ContentResponse> send(Request request) {
        return new CompletableResponseListener(request, MemberList.MAX_BYTES).send();
    }

    private static CompletableFuture<Reply> list(URI url, Request request) {
        return send(request)
                .thenApply(response -> reply(url, response))
                .exceptionally(failure -> Reply.failed(url, Failures.brief(Failures.cause(failure))));
    }

    private static Reply reply(URI url, ContentResponse response) {
        String cluster = response.getHeaders().get(Protocol.CLUSTER_ID);
        if (response.getStatus() != HttpStatus.OK_200 || cluster == null) {
            String failure = "it responded with " + response.getStatus() + ", and not with the members of a cluster";
            return new Reply(url, true, Optional.empty(), Map.of(), failure);
        }
        return new Reply(
                url,
                true,
                Optional.of(MemberList.parse(ClusterId.parse(cluster), response.getContent())),
                uplinksIn(response),
                "");
    }

    private static Map<MemberId, URI> uplinksIn(ContentResponse response) {
        Map<MemberId, URI> uplinks = new HashMap<>();
        for (String entry : response.getHeaders().getCSV(UPLINKS, false)) {
            int separator = entry.indexOf('=');
            if (separator > 0) {
                uplinks.put(
                        MemberId.parse(entry.substring(0, separator)),
                        HttpUrl.parsePeer(entry.substring(separator + 1)));
            }
        }
        return uplinks;
    }

    private synchronized HttpClient client(Way way) {
        if (closed) {
            throw new CancellationException("the client is closed");
        }
        return clients.computeIfAbsent(way, this::start);
    }

    private HttpClient start(Way way) {
        Optional<TlsReloader> files =
                tls.map(given -> reloader(way.isBound() ? given : given.withBinding(MemberBinding.NONE)));
        HttpClient http = threads.newHttpClient(ClientTls.transport(files), TIMEOUT, way.forwardProxy());
        LifeCycle.start(http);
        files.ifPresent(TlsReloader::start);
        return http;
    }

    private TlsReloader reloader(PeerTls files) {
        try {
            return new TlsReloader(files, timer, threads.pool());
        } catch (TlsFilesException e) {
            throw new CannotRunException("the files of TLS cannot be used: " + e.getMessage(), e);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        timer.close();
        clients.values().forEach(http -> LifeCycle.stop(http));
    }
}
