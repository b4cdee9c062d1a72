package dev.rafthttp.relay.discovery;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.tls.TlsFilesException;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.TargetVerifier.Verdict;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.eclipse.jetty.client.BufferingResponseListener;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.util.component.LifeCycle;

/** Fetches member lists from etcd members and other relays. Thread-safe. */
public final class MemberListClient implements AutoCloseable {
    /** Bounds how long an unresponsive member can delay a polling round. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /**
     * The request header that asks a relay for its known uplinks. The response has one {@code ID=URL} value per uplink.
     */
    public static final String UPLINKS = "X-Rafthttp-Uplinks";

    /** An invalid member ID, used as the recipient of requests that must be rejected. */
    private static final String NO_RECIPIENT = "0";

    /** A placeholder member ID for requests to an unknown member. It is never checked against a certificate. */
    private static final MemberId UNKNOWN_MEMBER = new MemberId(1);

    /**
     * The size limit for the response body of a rejected stream request. It is small because many requests may be in
     * flight, and etcd responds with a single line.
     */
    private static final int MAX_REJECTION_BYTES = 16 << 10;

    private final Optional<PeerTls> tls;
    private final Optional<URI> forwardProxy;
    private final boolean isAlone;
    private final RelayThreads threads;
    private final SystemScheduler timer;

    /** The HTTP clients, which are created lazily. This map and {@link #closed} are guarded by this object's lock. */
    @GuardedBy("this") private final Map<ClientKey, HttpClient> clients = new HashMap<>();

    @GuardedBy("this") private boolean closed;

    /** @param isBound whether the certificate must identify a specific member in addition to the host */
    private record ClientKey(boolean isBound, Optional<URI> forwardProxy) {}

    private record BufferedResponse(int status, HttpFields headers, ByteString body) {}

    /**
     * The result of a member list request.
     *
     * @param list empty if the response was missing or invalid
     * @param uplinks the uplinks reported by another relay, if requested
     * @param failure the reason that the list is missing
     */
    public record Reply(
            URI url, boolean responded, Optional<MemberList> list, Map<MemberId, URI> uplinks, String failure) {
        static Reply failed(URI url, String failure) {
            return new Reply(url, false, Optional.empty(), Map.of(), failure);
        }

        /** Returns the list if it belongs to the given cluster. */
        public Optional<MemberList> of(ClusterId cluster) {
            return list.filter(found -> found.cluster().equals(cluster));
        }

        /** Returns the reason that this reply contains no member list for the given cluster. */
        public String failureFor(ClusterId cluster) {
            return list.map(found -> "cluster ID mismatch (expected " + cluster + ", got " + found.cluster() + ")")
                    .orElse(failure);
        }
    }

    /**
     * @param isAlone whether the relay is standalone. If so, the forward proxy is used for targets as well as uplinks
     * @param threads the shared threads, whose lifecycle the caller manages
     */
    public MemberListClient(Optional<PeerTls> tls, Optional<URI> forwardProxy, boolean isAlone, RelayThreads threads) {
        this.tls = tls;
        this.forwardProxy = forwardProxy;
        this.isAlone = isAlone;
        this.threads = threads;
        this.timer = new SystemScheduler(threads.timer());
    }

    /**
     * Fetches the member list from a target. Never completes exceptionally.
     *
     * @param member the member that the target's certificate must identify, if known
     */
    public CompletableFuture<Reply> fetchFromTarget(URI target, Optional<MemberId> member) {
        return list(target, request(target, Protocol.MEMBERS_PATH, member, isAlone));
    }

    /** Fetches the member list through another relay's uplink. Never completes exceptionally. */
    public CompletableFuture<Reply> fetchViaUplink(URI uplink) {
        return fetchViaUplink(uplink, Optional.empty());
    }

    /**
     * Fetches the member list through another relay's uplink, and verifies that relay's identity. Otherwise behaves
     * like {@link #fetchViaUplink(URI)}.
     *
     * @param member the member that the relay's certificate must identify, if known
     */
    public CompletableFuture<Reply> fetchViaUplink(URI uplink, Optional<MemberId> member) {
        return list(
                uplink,
                request(uplink, Protocol.MEMBERS_PATH, member, true).headers(headers -> headers.put(UPLINKS, "?1")));
    }

    /**
     * Checks whether the process at a member's target is that member. Never completes exceptionally.
     *
     * <p>WIRE: etcd's responses do not identify the responder. However, a member is not its own peer, so it responds
     * with 404 to a stream request from its own ID, and with 412 to one from any other listed ID.
     */
    public CompletableFuture<Verdict> identify(RelayMember member, ClusterId cluster) {
        return fetchFromTarget(member.nextHop(), Optional.of(member.id()))
                .thenCompose(reply -> reply.of(cluster)
                        .map(list -> identify(member, list))
                        .orElseGet(() -> CompletableFuture.completedFuture(
                                reply.responded() ? Verdict.UNLISTED : Verdict.NO_RESPONSE)))
                .exceptionally(failure -> Verdict.NO_RESPONSE);
    }

    private CompletableFuture<Verdict> identify(RelayMember member, MemberList list) {
        if (list.find(member.id()).isPresent()) {
            return respondsAs(member, list.cluster(), member.id())
                    .thenApply(respondsAs -> respondsAs ? Verdict.MATCH : Verdict.MISMATCH);
        }
        // A member is missing from its own list if it restarted before applying the change that added it. In that case,
        // verify by elimination: the target must not respond as any of the listed members.
        return list.members().stream()
                .map(other -> respondsAs(member, list.cluster(), other.id()))
                .reduce(CompletableFuture.completedFuture(false), (a, b) -> a.thenCombine(b, Boolean::logicalOr))
                .thenApply(isOther -> isOther ? Verdict.MISMATCH : Verdict.MATCH);
    }

    /** Checks whether the process at a member's target is the given one of the members that it lists. */
    public CompletableFuture<Boolean> respondsAs(RelayMember at, ClusterId cluster, MemberId listed) {
        return requestStream(at, cluster, listed, isAlone)
                .thenApply(response -> response.status() == RejectionReason.SENDER_NOT_FOUND.status());
    }

    /**
     * Checks whether the witness confirms a member's removal. Completes with false if the witness does not respond.
     *
     * <p>WIRE: etcd records removed IDs permanently and rejects their stream requests with 410. A lagging member
     * responds with 404. etcd validates the recipient after the sender, so a request with an invalid recipient gets
     * these responses but never opens a stream.
     */
    public CompletableFuture<Boolean> confirmsRemoval(RelayMember witness, Topology topology, MemberId member) {
        ClusterId cluster = topology.cluster();
        return requestStream(witness, cluster, member, !topology.isLocal(witness.id()))
                .handle((response, failure) -> failure == null
                        && classify(cluster, response).meansRemoved(RejectionReason.RequestKind.STREAM));
    }

    private static Rejection classify(ClusterId cluster, BufferedResponse response) {
        Map<String, List<String>> headers = response.headers().stream()
                .collect(Collectors.groupingBy(
                        HttpField::getName,
                        LinkedHashMap::new,
                        Collectors.mapping(HttpField::getValue, Collectors.toList())));
        return Rejection.parse(cluster, response.status(), headers, "");
    }

    /** Requests a stream on behalf of a member. The request has no valid recipient, so it is always rejected. */
    private CompletableFuture<BufferedResponse> requestStream(
            RelayMember at, ClusterId cluster, MemberId from, boolean isProxied) {
        Request request = request(
                        at.nextHop(), Protocol.pullPath(StreamType.MESSAGE, from), Optional.of(at.id()), isProxied)
                .headers(headers -> headers.put(Protocol.CLUSTER_ID, cluster.toString())
                        .put(Protocol.SERVER_FROM, from.toString())
                        .put(Protocol.SERVER_VERSION, ServerVersion.DEFAULT.toString())
                        .put(Protocol.MIN_CLUSTER_VERSION, ServerVersion.MIN_CLUSTER.toString())
                        .put(Protocol.RAFT_TO, NO_RECIPIENT));
        return send(request, MAX_REJECTION_BYTES);
    }

    private Request request(URI url, String path, Optional<MemberId> member, boolean isProxied) {
        ClientKey key = new ClientKey(member.isPresent() && tls.isPresent(), forwardProxy.filter(proxy -> isProxied));
        return client(key)
                .newRequest(url.resolve(path))
                .onResponseHeaders(response -> {
                    // The name may have resolved to the wrong server, and only a new connection resolves it again.
                    if (response.getStatus() >= HttpStatus.MULTIPLE_CHOICES_300) {
                        AnyHostClient.closeAfter(response);
                    }
                })
                .tag(member.orElse(UNKNOWN_MEMBER))
                .timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Sends a request and copies the response body. Jetty's {@code CompletableResponseListener} would retain a whole
     * direct buffer for each read, so a body that arrives byte by byte could exhaust direct memory.
     */
    private static CompletableFuture<BufferedResponse> send(Request request, int maxBodyBytes) {
        CompletableFuture<BufferedResponse> outcome = new CompletableFuture<>();
        request.send(new BufferingResponseListener(maxBodyBytes) {
            @Override
            public void onComplete(Result result) {
                if (result.isFailed()) {
                    outcome.completeExceptionally(result.getFailure());
                } else {
                    outcome.complete(new BufferedResponse(
                            result.getResponse().getStatus(),
                            result.getResponse().getHeaders(),
                            ByteString.copyFrom(getContent())));
                }
            }
        });
        return outcome;
    }

    private static CompletableFuture<Reply> list(URI url, Request request) {
        return send(request, MemberList.MAX_BYTES)
                .thenApply(response -> reply(url, response))
                .exceptionally(failure -> Reply.failed(url, Failures.brief(Failures.cause(failure))));
    }

    private static Reply reply(URI url, BufferedResponse response) {
        String cluster = response.headers().get(Protocol.CLUSTER_ID);
        if (response.status() != HttpStatus.OK_200 || cluster == null) {
            String failure = RejectionReason.statedBy(
                            response.status(), response.body().toStringUtf8().strip())
                    .filter(RejectionReason.CERTIFICATE_OF_NO_MEMBER::equals)
                    .map(reason -> reason.text() + "; give that relay the uplink of this one")
                    .orElse("response is not a member list (status " + response.status() + ")");
            return new Reply(url, true, Optional.empty(), Map.of(), failure);
        }
        return new Reply(
                url,
                true,
                Optional.of(MemberList.parse(
                        ClusterId.parse(cluster), response.body().toByteArray())),
                uplinksIn(response),
                "");
    }

    private static Map<MemberId, URI> uplinksIn(BufferedResponse response) {
        Map<MemberId, URI> uplinks = new HashMap<>();
        for (String entry : response.headers().getCSV(UPLINKS, false)) {
            int separator = entry.indexOf('=');
            if (separator > 0) {
                uplinks.put(
                        MemberId.parse(entry.substring(0, separator)),
                        HttpUrl.parsePeer(entry.substring(separator + 1)));
            }
        }
        return uplinks;
    }

    private synchronized HttpClient client(ClientKey key) {
        if (closed) {
            throw new CancellationException("the client is closed");
        }
        return clients.computeIfAbsent(key, this::start);
    }

    /** Discards the state of former members. */
    public synchronized void forget(Predicate<MemberId> isFormer) {
        clients.values().forEach(http -> ClientTls.forget(http, isFormer));
    }

    private HttpClient start(ClientKey key) {
        Optional<TlsReloader> files = tls.map(given -> reloader(
                key.isBound()
                        ? given
                        : given.toBuilder().binding(MemberBinding.NONE).build()));
        HttpClient http = threads.newHttpClient(ClientTls.transport(files), TIMEOUT, key.forwardProxy());
        LifeCycle.start(http);
        files.ifPresent(TlsReloader::start);
        return http;
    }

    private TlsReloader reloader(PeerTls files) {
        try {
            return new TlsReloader(files, timer, threads.pool());
        } catch (TlsFilesException e) {
            throw new CannotRunException("cannot load TLS files: " + e.getMessage(), e);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        timer.close();
        clients.values().forEach(http -> LifeCycle.stop(http));
    }
}
