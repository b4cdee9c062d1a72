package dev.rafthttp.relay.forwarding;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.relay.threads.RelayThreads;
import java.io.ByteArrayOutputStream;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.client.Connection;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.QuietException;
import org.eclipse.jetty.proxy.ProxyHandler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * A reverse proxy for non-Raft requests between etcd members, such as {@code /members} and {@code /leases}. Rejects
 * requests that {@link PeerPaths} does not allow.
 *
 * <p>If the next hop is unreachable or unresponsive, the client connection is closed, as on a direct link. etcd would
 * mistake a 502 for the member's own response.
 */
public final class Forwarder extends ProxyHandler.Reverse {
    /** The idle timeout during a request. Matches the {@code ReadTimeout} of etcd's peer server. */
    public static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

    /** The idle timeout of pooled connections to the next hop. WIRE: etcd closes idle connections after 5 s. */
    private static final Duration KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(4);

    /**
     * The connect timeout. It allows time to retransmit a lost SYN, because a joining member queries each peer only
     * once. WIRE: etcd's own dial timeout is 1 s plus its election timeout.
     */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    /**
     * The connection limit for the next hop, which is effectively unlimited. The frontend already limits connections,
     * and a second limit would let unauthenticated clients block members.
     */
    private static final int MAX_CONNECTIONS = 1 << 16;

    // The idle timeout of pooled uplink connections. It keeps a connection open between etcd's probes, which are 4 s
    // apart. Reconnecting would double the cost of each probe.
    private static final Duration UPLINK_KEEP_ALIVE_TIMEOUT = Duration.ofMillis(4500);

    /**
     * The request body limit. WIRE: some etcd versions buffer request bodies without a limit. Legitimate requests from
     * members have bodies of only a few bytes and always include a Content-Length header.
     */
    private static final int MAX_BODY_BYTES = 4 << 10;

    /**
     * The in-flight requests to all members. Each request holds a 64 KiB direct buffer, so the limit is chosen to keep
     * the total buffer size within a quarter of the heap size.
     */
    private static final InFlightRequests ALL_IN_FLIGHT = new InFlightRequests(MemoryBudget.HEAP_BYTES / (256 << 10));

    private final RateLimitedLogger rejections = new RateLimitedLogger(Forwarder.class);
    private final RateLimitedLogger failures = new RateLimitedLogger(Forwarder.class);
    private final MemberId member;
    private final PeerPaths paths;
    private final Predicate<Request> isFromMember;
    private final String relay;
    private final HttpClient http;
    private final InFlightRequests inFlight;

    /**
     * @param member the destination member
     * @param nextHop supplies the member's current next hop for each request
     * @param isUplink whether the next hop is another relay
     * @param isFromMember tests whether the client is still a member after it has sent a request body
     * @param maxInFlight the maximum number of in-flight requests
     * @param threads the shared threads, whose lifecycle the caller manages
     * @param relay this relay's pseudonym in the {@code Via} header
     * @param tls the TLS configuration for the next hop, if any
     * @param forwardProxy the forward proxy for the next hop, if any
     */
    public Forwarder(
            MemberId member,
            Supplier<URI> nextHop,
            boolean isUplink,
            PeerPaths paths,
            Predicate<Request> isFromMember,
            int maxInFlight,
            RelayThreads threads,
            String relay,
            Optional<TlsReloader> tls,
            Optional<URI> forwardProxy) {
        super(request -> HttpURI.build(nextHop.get().resolve("/").toString())
                .pathQuery(paths.routeOf(request).target()));
        this.member = member;
        this.paths = paths;
        this.isFromMember = isFromMember;
        this.inFlight = new InFlightRequests(maxInFlight);
        this.relay = relay;
        http = threads.newHttpClient(ClientTls.transport(tls), CONNECT_TIMEOUT, forwardProxy);
        http.setIdleTimeout((isUplink ? UPLINK_KEEP_ALIVE_TIMEOUT : KEEP_ALIVE_TIMEOUT).toMillis());
        http.setMaxConnectionsPerDestination(MAX_CONNECTIONS);
    }

    @Override
    protected HttpClient newHttpClient() {
        return http;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        Optional<Rejection> rejection = paths.routeOf(request).rejection().or(() -> checkLength(request));
        if (rejection.isPresent()) {
            Route.reject(rejection.get(), request, response, callback, member, rejections);
            return true;
        }
        if (request.getLength() <= 0) {
            return super.handle(new BufferedRequest(request, new byte[0]), response, callback);
        }
        // Buffer the whole body so that a slow client cannot tie up a connection to the member.
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        Content.copy(
                request,
                Content.Sink.from(body),
                Callback.from(
                        () -> forwardIfStillMember(
                                new BufferedRequest(request, body.toByteArray()), response, callback),
                        failure -> closeConnection(request, callback, failure)));
        return true;
    }

    /** Without this check, a member could start requests before its removal and complete them long afterward. */
    private void forwardIfStillMember(Request request, Response response, Callback callback) {
        if (isFromMember.test(request)) {
            super.handle(request, response, callback);
        } else {
            closeConnection(request, callback, new SSLException(RejectionReason.CERTIFICATE_OF_NO_MEMBER.text()));
        }
    }

    private static Optional<Rejection> checkLength(Request request) {
        boolean isChunked = request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING);
        if (!isChunked && request.getLength() <= MAX_BODY_BYTES) {
            return Optional.empty();
        }
        String reason = isChunked
                ? "Content-Length is required"
                : "body of " + request.getLength() + " bytes exceeds the limit of " + MAX_BODY_BYTES + " bytes";
        return Optional.of(Rejection.of(RejectionReason.POST_TOO_LARGE, reason));
    }

    /** A request with a buffered body, which isolates Jetty's client from the inbound connection. */
    private static final class BufferedRequest extends Request.Wrapper {
        private final Content.Source body;

        BufferedRequest(Request request, byte[] body) {
            super(request);
            this.body = Content.Source.from(ByteBuffer.wrap(body));
        }

        @Override
        public HttpFields getHeaders() {
            return HttpFields.build(super.getHeaders()).remove(HttpHeader.EXPECT);
        }

        @Override
        public Content.@Nullable Chunk read() {
            return body.read();
        }

        @Override
        public void demand(Runnable readable) {
            body.demand(readable);
        }

        @Override
        public void fail(Throwable failure) {
            body.fail(failure);
        }

        @Override
        public void fail(Throwable failure, boolean last) {
            body.fail(failure, last);
        }
    }

    @Override
    protected org.eclipse.jetty.client.Request newProxyToServerRequest(Request request, HttpURI rewritten) {
        org.eclipse.jetty.client.Request proxyRequest = super.newProxyToServerRequest(request, rewritten)
                .tag(member)
                .idleTimeout(IDLE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        long startNanos = System.nanoTime();
        // The connection is deliberately kept open after an error response. If it were closed, any client could exhaust
        // the ephemeral ports by provoking errors.
        return proxyRequest
                .onRequestQueued(inFlight::add)
                .onRequestQueued(ALL_IN_FLIGHT::add)
                .onResponseSuccess(response -> closeIfSlow(proxyRequest.getConnection(), startNanos))
                .onComplete(result -> {
                    inFlight.remove(proxyRequest);
                    ALL_IN_FLIGHT.remove(proxyRequest);
                });
    }

    /**
     * Keeps a connection out of the pool if etcd's read timeout may have expired during the request. WIRE: etcd then
     * leaves the connection open, but cancels its context, so every later request to promote a learner fails with 500.
     * Forwarded probes would keep such a connection alive indefinitely.
     */
    private static void closeIfSlow(Connection connection, long startNanos) {
        if (System.nanoTime() - startNanos >= KEEP_ALIVE_TIMEOUT.toNanos()) {
            connection.close();
        }
    }

    /**
     * Aborts all in-flight requests. Called when the next hop changes. WIRE: during startup, an etcd 3.4 member waits
     * indefinitely for the response to {@code /version}. It would deadlock if that request had been forwarded to its
     * own address.
     */
    public void abortAll() {
        for (org.eclipse.jetty.client.Request proxyRequest : inFlight.all()) {
            var ignored = proxyRequest.abort(PeerException.canceled("member " + member + " has moved"));
        }
    }

    /** Adds only the {@code Via} header, which {@code LoopGuard} needs. All other headers reach etcd unchanged. */
    @Override
    protected void addProxyHeaders(Request request, org.eclipse.jetty.client.Request proxyRequest) {
        proxyRequest.headers(headers -> headers.add(HttpHeader.VIA, "1.1 " + relay));
    }

    @Override
    protected void onServerToProxyResponseFailure(
            Request request,
            org.eclipse.jetty.client.Request proxyRequest,
            org.eclipse.jetty.client.Response upstream,
            Response response,
            Callback callback,
            Throwable failure) {
        closeConnection(request, callback, failure);
    }

    /**
     * Closes the client connection. No warning is logged, because the outage is already logged when the streams fail.
     */
    private void closeConnection(Request request, Callback callback, Throwable failure) {
        boolean isTimeout = failure instanceof TimeoutException || failure instanceof SocketTimeoutException;
        failures.forReason(isTimeout)
                .log(
                        isTimeout ? Level.INFO : Level.DEBUG,
                        "failed to forward {} to member {}: {}",
                        request.getHttpURI().getPath(),
                        member,
                        Failures.brief(failure));
        request.getConnectionMetaData().getConnection().getEndPoint().close(failure);
        // Suppress the stack trace that Jetty would log for every request to an unreachable member.
        callback.failed(new QuietException.Exception(failure));
    }
}
