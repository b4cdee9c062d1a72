package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.certificate.CertificateNames;
import dev.rafthttp.internal.http.AcceptedEndPoint;
import dev.rafthttp.internal.http.ClientTrust;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.relay.forwarding.Route;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.server.Components;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Rejects requests that name no sender, unless the client certificate is bound to a current member that uses this
 * listener. The next hop cannot check this, because it sees only the relay's certificate. Raft traffic names its
 * sender, and the transport applies the same binding to it. Also exempts members' connections from the limits for
 * unauthenticated clients. Thread-safe.
 */
final class MemberGuard extends Handler.Wrapper {
    /**
     * How long a request for the member list waits for the relay to discover its sender, which takes one polling round.
     * WIRE: this is a joining member's first request. It asks each peer once, waits 10 s for each, and exits if all
     * fail.
     */
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration RECHECK_DELAY = Duration.ofMillis(250);

    private final RateLimitedLogger rejections = new RateLimitedLogger(MemberGuard.class);
    private final MemberId proxied;
    private final Topology topology;
    private final PeerPaths paths;
    private final MemberBinding binding;

    /** The next hop of each member that uses this listener. */
    private final Map<MemberId, URI> members = new ConcurrentHashMap<>();

    private volatile BiConsumer<MemberId, EndPoint> onVerified = (member, connection) -> {};

    /** @param proxied the member that the listener represents */
    MemberGuard(MemberId proxied, Topology topology, PeerPaths paths) {
        this.proxied = proxied;
        this.topology = topology;
        this.paths = paths;
        this.binding = topology.tls()
                .filter(PeerTls::clientCertAuth)
                .map(PeerTls::binding)
                .orElse(MemberBinding.NONE);
    }

    /**
     * Adds or updates a member. An uplink must not accept the local member's name: that is usually a loopback address,
     * which the certificates of other services and of removed members' relays contain too.
     */
    void put(RelayMember member) {
        if (topology.local().isEmpty() || topology.arePeers(proxied, member.id())) {
            members.put(member.id(), member.nextHop());
        }
    }

    void remove(MemberId member) {
        members.remove(member);
    }

    /** Sets the listener for connections whose certificate is a member's. It may be called repeatedly for each. */
    void onVerified(BiConsumer<MemberId, EndPoint> listener) {
        onVerified = listener;
    }

    /** Returns a listener that verifies each connection before its first request. */
    SslHandshakeListener handshakes() {
        return new SslHandshakeListener() {
            @Override
            public void handshakeSucceeded(Event handshake) {
                verify(handshake.getEndPoint());
            }
        };
    }

    /** Returns whether the client is currently a member, or certificates do not identify members. */
    boolean isFromMember(Request request) {
        return verify(connectionOf(request)) || binding.templates().isEmpty();
    }

    /** Without a binding, every trusted certificate matches every member. */
    private boolean verify(EndPoint connection) {
        Optional<MemberId> owner = certificateOf(connection).flatMap(this::memberOf);
        owner.ifPresent(member -> onVerified.accept(member, connection));
        return owner.isPresent();
    }

    private Optional<MemberId> memberOf(X509Certificate certificate) {
        return members.entrySet().stream()
                .filter(member -> binding.rejectionReason(certificate, member.getKey(), List.of(member.getValue()))
                        .isEmpty())
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private static EndPoint connectionOf(Request request) {
        return request.getConnectionMetaData().getConnection().getEndPoint();
    }

    private static Optional<X509Certificate> certificateOf(EndPoint connection) {
        X509Certificate[] chain = ClientTrust.chainOf(connection);
        return chain.length == 0 ? Optional.empty() : Optional.of(chain[0]);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        Route route = paths.routeOf(request);
        if (route.kind().isRaftTraffic()) {
            return super.handle(request, response, callback);
        }
        // Only a standalone relay receives a joining member's request directly. The member's own relay retries.
        boolean mayBeJoining = topology.local().isEmpty() && route.target().equals(Protocol.MEMBERS_PATH);
        return admit(request, response, callback, mayBeJoining ? JOIN_TIMEOUT.dividedBy(RECHECK_DELAY) : 0);
    }

    private boolean admit(Request request, Response response, Callback callback, long rechecks) throws Exception {
        if (isFromMember(request)) {
            return super.handle(request, response, callback);
        }
        // Only open connections wait, so the connection limits also bound the waiting requests.
        if (rechecks > 0 && connectionOf(request).isOpen()) {
            Components server = request.getComponents();
            Runnable recheck = () -> recheck(request, response, callback, rechecks - 1);
            Executor executor = AcceptedEndPoint.executorOf(connectionOf(request), server.getExecutor());
            server.getScheduler().schedule(() -> executor.execute(recheck), RECHECK_DELAY);
        } else {
            reject(request, response, callback);
        }
        return true;
    }

    /** Runs outside Jetty's call to {@link #handle}, so it must complete the request if that fails. */
    private void recheck(Request request, Response response, Callback callback, long rechecks) {
        try {
            if (!admit(request, response, callback, rechecks)) {
                Response.writeError(request, response, callback, RejectionReason.NOT_FOUND.status());
            }
        } catch (Exception | Error e) {
            callback.failed(e);
        }
    }

    private void reject(Request request, Response response, Callback callback) {
        String reason = "certificate for "
                + certificateOf(connectionOf(request))
                        .map(CertificateNames::describe)
                        .orElse("(none)")
                + " matches no member that uses this listener (expected name: " + binding
                + "); if the client is a new member, add its route";
        Route.reject(
                Rejection.of(RejectionReason.CERTIFICATE_OF_NO_MEMBER, reason),
                request,
                response,
                callback,
                proxied,
                rejections);
    }
}
