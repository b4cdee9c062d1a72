package dev.rafthttp.relay.forwarding;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.admin.http.RefusedBody;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.client.connector.ForwardProxy;
import dev.rafthttp.internal.client.connector.PeerAddresses;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.protocol.ClusterCheck;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.relay.threads.RelayThreads;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.eclipse.jetty.client.ContentSourceRequestContent;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.QuietException;
import org.eclipse.jetty.proxy.ProxyHandler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes a member proxy's requests, except the streams, on to the next hop, and the responses back; bodies pass as they arrive. It reads
 * {@code POST /raft} and the headers of snapshots, to check and count the messages. A snapshot for an uplink goes on as an
 * {@link UploadedPost}.
 *
 * <p>When one side breaks, the other side is closed. If the next hop cannot be reached or does not respond, the
 * sender's connection is closed, as on a direct link: etcd would take a 502 for the member's own response.
 */
public final class Forwarder extends ProxyHandler.Reverse {
    /** How long a request or its response may stand still; etcd's {@code ReadTimeout} of its peer server. */
    public static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

    /** How long a connection to the next hop is kept unused. WIRE: etcd closes a connection after 5 s of silence. */
    private static final Duration UNUSED_TIMEOUT = Duration.ofSeconds(4);

    /**
     * How long connecting to the next hop may take. Unlike a stream, a request is not tried again: a member that joins asks each
     * peer only once. WIRE: etcd itself dials for 1 s plus its election timeout, and so outlasts a lost SYN.
     */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    /**
     * No limit, in effect. Each connection to the next hop serves one at the frontend, where unauthenticated clients give way to members. A
     * limit here would let the requests of unauthenticated clients hold up those of members.
     */
    private static final int MAX_CONNECTIONS = 1 << 16;

    /** How long a connection is used. Only a new one looks the name of the next hop up again. */
    private static final Duration MAX_CONNECTION_AGE = Duration.ofSeconds(2);

    // On an uplink a connection lasts from one of etcd's probes to the next, 4 s later. A new one would double their
    // bytes.
    private static final Duration UPLINK_UNUSED_TIMEOUT = Duration.ofMillis(4500);
    private static final Duration MAX_UPLINK_CONNECTION_AGE = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(Forwarder.class);

    private final LogLimiter failures = new LogLimiter(System::nanoTime);
    private final RelayThreads threads;
    private final String relay;
    private final PostInspector posts;
    private final PeerRegistry senders;
    private final Optional<Uplink> uplink;
    private final PeerPaths paths;
    private final Supplier<ClusterCheck> cluster;
    private final int maxAnonymous;

    /** The requests under way that name no sender, the oldest first. Guarded by its own lock. */
    private final Set<org.eclipse.jetty.client.Request> anonymous = new LinkedHashSet<>();

    private final MemberId member;
    private final Optional<URI> forwardProxy;
    private final HttpClientTransportOverHTTP connections;

    /**
     * @param member the member that the requests are for
     * @param nextHop of that member, asked for each request
     * @param cluster checks the headers of posts; asked for each, because the version of the member may change
     * @param maxAnonymous how many requests that name no sender may be under way
     * @param threads shared, and neither started nor stopped here
     * @param relay the name of this run in {@code Via}
     * @param senders the peers of the member proxy, at which forwarded snapshots are shown
     * @param uplink empty if the next hop is the member itself
     * @param tls with next hops; empty: none
     * @param forwardProxy on the way to the next hop; empty: none
     */
    public Forwarder(
            MemberId member,
            Supplier<URI> nextHop,
            PeerPaths paths,
            Supplier<ClusterCheck> cluster,
            int maxAnonymous,
            RelayThreads threads,
            String relay,
            PostInspector posts,
            PeerRegistry senders,
            Optional<Uplink> uplink,
            Optional<TlsReloader> tls,
            Optional<URI> forwardProxy) {
        super(request -> HttpURI.build(nextHop.get().resolve("/").toString())
                .pathQuery(paths.routeOf(request).target()));
        this.paths = paths;
        this.cluster = cluster;
        this.maxAnonymous = maxAnonymous;
        this.threads = threads;
        this.relay = relay;
        this.posts = posts;
        this.senders = senders;
        this.uplink = uplink;
        this.connections = ClientTls.transport(tls);
        Duration maxAge = uplink.isPresent() ? MAX_UPLINK_CONNECTION_AGE : MAX_CONNECTION_AGE;
        ClientTls.limitAge(
                connections,
                tls.map(files -> files.files().renewalStep())
                        .filter(step -> step.compareTo(maxAge) < 0)
                        .orElse(maxAge));
        this.member = member;
        this.forwardProxy = forwardProxy;
    }

    @Override
    protected HttpClient newHttpClient() {
        ClientConnector connector = connections.getClientConnector();
        connector.setSelectors(1);
        connector.setExecutor(threads.pool());
        connector.setConnectTimeout(CONNECT_TIMEOUT);
        connector.setIdleTimeout(uplink.isPresent() ? UPLINK_UNUSED_TIMEOUT : UNUSED_TIMEOUT);
        return new AnyHostClient(connections);
    }

    @Override
    protected void configureHttpClient(HttpClient http) {
        super.configureHttpClient(http);
        http.setExecutor(threads.pool());
        Scheduler scheduler = threads.newJettyScheduler();
        http.setScheduler(scheduler);
        http.setSocketAddressResolver(new PeerAddresses(threads.pool(), scheduler, CONNECT_TIMEOUT));
        http.setConnectTimeout(CONNECT_TIMEOUT.toMillis());
        http.setMaxConnectionsPerDestination(MAX_CONNECTIONS);
        http.setUserAgentField(null);
        forwardProxy.ifPresent(url -> ForwardProxy.use(http, url));
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        Route route = paths.routeOf(request);
        Optional<Refused> refused = RequestRules.check(request, route, cluster.get())
                .or(() ->
                        route.isPost() ? posts.admit(request, route.kind() == Route.Kind.SNAPSHOT) : Optional.empty());
        if (refused.isPresent()) {
            posts.refuseBody(request, response, callback, refused.get());
            return true;
        }
        boolean isMessage = route.kind() == Route.Kind.MESSAGE;
        // A small body is collected too, so that a slow sender holds no connection to the member.
        if (isMessage || (route.kind() == Route.Kind.PEER_API && request.getLength() > 0)) {
            boolean hasDigest = isMessage && uplink.filter(Uplink::hasChecksums).isPresent();
            posts.collect(
                    request,
                    response,
                    callback,
                    isMessage,
                    () -> PostInspector.named(request).flatMap(senders::find).ifPresent(Peer::damagedPost),
                    body -> super.handle(
                            new RelayedRequest(new CollectedRequest(request, body, hasDigest)), response, callback));
            return true;
        }
        RelayedRequest relayed = new RelayedRequest(request);
        if (route.kind() == Route.Kind.SNAPSHOT
                && uplink.isPresent()
                && PostInspector.named(request).equals(uplink.map(Uplink::sender))) {
            Consumer<Throwable> hangUp = failure ->
                    hangUp(relayed, callback, "POST", Protocol.SNAPSHOT_PATH + " for member " + member, failure);
            new UploadedPost(relayed, response, callback, posts, uplink.get(), hangUp).start();
            return true;
        }
        return super.handle(relayed, response, callback);
    }

    @Override
    protected org.eclipse.jetty.client.Request newProxyToServerRequest(Request request, HttpURI rewritten) {
        org.eclipse.jetty.client.Request onward = super.newProxyToServerRequest(request, rewritten)
                .tag(member)
                .idleTimeout(IDLE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                // Jetty has a connection then, and writes next.
                .onRequestBegin(begun -> posts.begun(request));
        if (paths.routeOf(request).kind() == Route.Kind.SNAPSHOT) {
            PostInspector.named(request)
                    .flatMap(senders::find)
                    .ifPresent(sender -> new ForwardedSnapshot(request, sender).follow(onward));
        }
        if (paths.routeOf(request).isPost()) {
            return AnyHostClient.closingOnRefusal(onward);
        }
        // Refusals keep their connection here: anybody can cause them at any rate, and would use up the local ports.
        return onward.onRequestQueued(this::limitAnonymous).onComplete(result -> forget(onward));
    }

    /**
     * Gives up the oldest request without a sender if there are too many. They have no limit of their rate, and go on when their
     * client has gone. Refusing the newest instead would let anybody stop the renewal of leases.
     */
    private void limitAnonymous(org.eclipse.jetty.client.Request onward) {
        org.eclipse.jetty.client.Request oldest;
        synchronized (anonymous) {
            anonymous.add(onward);
            if (anonymous.size() <= maxAnonymous) {
                return;
            }
            oldest = anonymous.iterator().next();
            anonymous.remove(oldest);
        }
        var ignored = oldest.abort(
                new RejectedExecutionException("more than " + maxAnonymous + " requests without a sender"));
    }

    private void forget(org.eclipse.jetty.client.Request onward) {
        synchronized (anonymous) {
            anonymous.remove(onward);
        }
    }

    @Override
    protected void copyRequestHeaders(Request request, org.eclipse.jetty.client.Request onward) {
        super.copyRequestHeaders(request, onward);
        for (String name : List.of(Protocol.SERVER_VERSION, Protocol.MIN_CLUSTER_VERSION)) {
            String version = request.getHeaders().get(name);
            if (version != null) {
                onward.headers(headers -> headers.put(name, ServerVersion.withoutPrefix(version)));
            }
        }
    }

    /** Adds only what the frontend's {@code LoopGuard} looks for, so that etcd members see otherwise unchanged headers. */
    @Override
    protected void addProxyHeaders(Request request, org.eclipse.jetty.client.Request onward) {
        onward.headers(headers -> headers.add(HttpHeader.VIA, "1.1 " + relay));
    }

    @Override
    protected org.eclipse.jetty.client.Request.Content newProxyToServerRequestContent(
            Request request, Response response, org.eclipse.jetty.client.Request onward) {
        return paths.routeOf(request).kind() == Route.Kind.SNAPSHOT
                ? new ContentSourceRequestContent(
                        posts.peek(request), request.getHeaders().get(HttpHeader.CONTENT_TYPE))
                : super.newProxyToServerRequestContent(request, response, onward);
    }

    @Override
    protected org.eclipse.jetty.client.Response.CompleteListener newServerToProxyResponseListener(
            Request request, org.eclipse.jetty.client.Request onward, Response response, Callback callback) {
        return paths.routeOf(request).isPost()
                ? new ResponseToPost((RelayedRequest) request, onward, response, callback)
                : new ResponseListener((RelayedRequest) request, onward, response, callback);
    }

    /**
     * Passes a response on. If it comes before the end of the request's body, the next hop gets no more of the body. The
     * rest is read and discarded, because otherwise the response could be lost; see {@link RefusedBody}.
     *
     * <p>Jetty only logs what its listeners throw. Both sides would then wait for ever, so
     * the exchange is ended here.
     */
    private class ResponseListener extends ProxyResponseListener {
        private final RelayedRequest request;
        private final org.eclipse.jetty.client.Request onward;
        private final Response response;
        private final Callback callback;
        private boolean early;

        ResponseListener(
                RelayedRequest request, org.eclipse.jetty.client.Request onward, Response response, Callback callback) {
            super(request, onward, response, callback);
            this.request = request;
            this.onward = onward;
            this.response = response;
            this.callback = callback;
        }

        /** Replaces the date that Jetty gives each response by the next hop's. */
        @Override
        public void onHeaders(org.eclipse.jetty.client.Response upstream) {
            super.onHeaders(upstream);
            String date = upstream.getHeaders().get(HttpHeader.DATE);
            if (date != null) {
                response.getHeaders().put(HttpHeader.DATE, date);
            }
        }

        @Override
        public void onContent(org.eclipse.jetty.client.Response upstream, Content.Chunk chunk, Runnable demander) {
            try {
                write(upstream, chunk, demander);
            } catch (RuntimeException | Error e) {
                var ignored = upstream.abort(e);
            }
        }

        /** Writes a piece of the response. */
        void write(org.eclipse.jetty.client.Response upstream, Content.Chunk chunk, Runnable demander) {
            super.onContent(upstream, chunk, demander);
        }

        @Override
        public void onSuccess(org.eclipse.jetty.client.Response upstream) {
            try {
                writeEnd(upstream);
            } catch (RuntimeException | Error e) {
                failed(e);
            }
            early = request.leave();
            if (early) {
                var ignored = onward.abort(new IOException("response before the end of the request"));
            }
        }

        /** Writes what is left of the response; this is its callback. */
        void writeEnd(org.eclipse.jetty.client.Response upstream) {
            super.onSuccess(upstream);
        }

        @Override
        public void onComplete(Result result) {
            if (!early) {
                super.onComplete(result);
                return;
            }
            Callback afterRest = Callback.from(() -> RefusedBody.readRest(request.rest(), callback), callback::failed);
            var ignored = whenComplete((written, failure) -> {
                if (failure == null) {
                    onProxyToClientResponseComplete(request, onward, result.getResponse(), response, afterRest);
                } else {
                    onProxyToClientResponseFailure(request, onward, result.getResponse(), response, callback, failure);
                }
            });
        }
    }

    /**
     * Passes a response to a post on, unless it claims a success or the sender's removal, and no member has sent it.
     *
     * <p>WIRE: etcd takes any 403 on a post for its removal, and stops for good. A proxy's 403 has other reasons, and
     * becomes a 502 with the proxy's words.
     */
    private final class ResponseToPost extends ResponseListener {
        /** Longer than the words of a removal, and enough of a proxy's words for people. */
        private static final int MAX_BYTES = 256;

        private final RelayedRequest request;
        private final Response response;
        private final ByteString.Output buffered = ByteString.newOutput(MAX_BYTES);

        ResponseToPost(
                RelayedRequest request, org.eclipse.jetty.client.Request onward, Response response, Callback callback) {
            super(request, onward, response, callback);
            this.request = request;
            this.response = response;
        }

        @Override
        public void onBegin(org.eclipse.jetty.client.Response upstream) {
            posts.onResponseBegin(request);
            super.onBegin(upstream);
        }

        private boolean isBuffered(org.eclipse.jetty.client.Response upstream) {
            return Refusal.mayMeanRemoval(upstream.getStatus())
                    || (HttpStatus.isSuccess(upstream.getStatus())
                            && !Refusal.isFromMember(posts.cluster(), upstream.getHeaders()::get));
        }

        @Override
        void write(org.eclipse.jetty.client.Response upstream, Content.Chunk chunk, Runnable demander) {
            if (!isBuffered(upstream)) {
                super.write(upstream, chunk, demander);
                return;
            }
            ByteBuffer piece = chunk.getByteBuffer().slice();
            byte[] some = new byte[Math.min(piece.remaining(), MAX_BYTES - buffered.size())];
            piece.get(some);
            buffered.write(some, 0, some.length);
            demander.run();
        }

        @Override
        void writeEnd(org.eclipse.jetty.client.Response upstream) {
            if (!isBuffered(upstream)) {
                super.writeEnd(upstream);
                return;
            }
            ByteString body = buffered.toByteString();
            String words = body.toStringUtf8().strip();
            if (Refusal.meaning(
                            Refusal.Asked.POST,
                            posts.cluster(),
                            upstream.getHeaders()::get,
                            upstream.getStatus(),
                            words)
                    == Refusal.Meaning.REMOVED) {
                response.getHeaders().put(HttpHeader.CONTENT_LENGTH, body.size());
                response.write(true, body.asReadOnlyByteBuffer(), this);
                return;
            }
            response.getHeaders().clear();
            posts.refuse(
                    response,
                    this,
                    HttpStatus.BAD_GATEWAY_502,
                    "the next hop answered " + upstream.getStatus() + " \"" + words + "\"");
        }
    }

    @Override
    protected void onProxyToClientResponseComplete(
            Request request,
            org.eclipse.jetty.client.Request onward,
            org.eclipse.jetty.client.Response upstream,
            Response response,
            Callback callback) {
        posts.onResponse(request, response.getStatus());
        super.onProxyToClientResponseComplete(request, onward, upstream, response, callback);
    }

    @Override
    protected void onProxyToClientResponseFailure(
            Request request,
            org.eclipse.jetty.client.Request onward,
            org.eclipse.jetty.client.Response upstream,
            Response response,
            Callback callback,
            Throwable failure) {
        posts.onResponse(request, response.getStatus());
        ((RelayedRequest) request).abandon();
        super.onProxyToClientResponseFailure(request, onward, upstream, response, callback, failure);
    }

    @Override
    protected void onServerToProxyResponseFailure(
            Request request,
            org.eclipse.jetty.client.Request onward,
            org.eclipse.jetty.client.Response upstream,
            Response response,
            Callback callback,
            Throwable failure) {
        if (!posts.respondIfRefused(request, response, callback)) {
            hangUp((RelayedRequest) request, callback, onward.getMethod(), String.valueOf(onward.getURI()), failure);
        }
    }

    private void hangUp(RelayedRequest request, Callback callback, String method, String target, Throwable failure) {
        request.abandon();
        posts.failed(request);
        log(method, target, failure);
        request.getConnectionMetaData().getConnection().getEndPoint().close(failure);
        // Already logged. Jetty would log a stack trace for each of the many requests to a member that is away.
        callback.failed(new QuietException.Exception(failure));
    }

    private void log(String method, String target, Throwable failure) {
        long suppressed = failures.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "no response to {} {}, whose sender's connection is closed: {}; {} more since the last such line",
                    method,
                    target,
                    failure instanceof RaftTransportException ? failure.getMessage() : Failures.brief(failure),
                    suppressed);
        }
    }

    @Override
    public String toString() {
        return "forwarder to member " + member + ", " + getState();
    }
}
