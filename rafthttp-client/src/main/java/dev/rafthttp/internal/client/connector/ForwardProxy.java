package dev.rafthttp.internal.client.connector;

import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.net.ProxyUrl;
import dev.rafthttp.internal.net.UrlHost;
import java.net.URI;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.client.Connection;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.HttpProxy;
import org.eclipse.jetty.client.HttpResponseException;
import org.eclipse.jetty.client.Origin;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.ClientConnectionFactory;
import org.eclipse.jetty.util.Promise;

/**
 * A forward proxy that tunnels every connection with {@code CONNECT}, even for {@code http} URLs, so that the proxy
 * cannot buffer streams. Immutable.
 */
public final class ForwardProxy extends HttpProxy {
    /** The {@code Proxy-Authorization} value, or empty if there are no credentials. */
    private final Optional<String> authorization;

    private ForwardProxy(UrlHost host, Optional<String> authorization) {
        super(host.name(), host.port());
        this.authorization = authorization;
    }

    /** Routes all of the client's requests through the proxy at {@code http://[user:password@]host:port}. */
    public static void use(HttpClient client, URI url) {
        ProxyUrl parts = ProxyUrl.of(url);
        ForwardProxy proxy = new ForwardProxy(parts.host(), parts.basicAuthorization());
        client.getProxyConfiguration().addProxy(proxy);
        client.getRequestListeners().addBeginListener(proxy::authorize);
    }

    /**
     * Adds the proxy credentials to {@code CONNECT} requests. Other requests are forwarded to the peer, so they must
     * not include the credentials.
     */
    private void authorize(Request request) {
        if (HttpMethod.CONNECT.is(request.getMethod())) {
            authorization.ifPresent(
                    value -> request.headers(fields -> fields.put(HttpHeader.PROXY_AUTHORIZATION, value)));
        }
    }

    /** Returns an exception that describes why the tunnel could not be established. */
    PeerException explain(Origin.Address server, Throwable failure) {
        String proxy = "the forward proxy at " + getAddress().asString();
        if (failure instanceof HttpResponseException rejected
                && rejected.getResponse().getStatus() >= HttpStatus.MULTIPLE_CHOICES_300) {
            int status = rejected.getResponse().getStatus();
            return new PeerException(
                    FailureReason.REJECTED,
                    proxy + " responded to CONNECT " + server.asString() + " with " + status + " "
                            + HttpStatus.getMessage(status) + ": " + likelyCause(status, server),
                    failure);
        }
        return PeerException.unreachable(proxy + " failed to open a tunnel: " + Failures.brief(failure), failure);
    }

    private String likelyCause(int status, Origin.Address server) {
        if (status == HttpStatus.PROXY_AUTHENTICATION_REQUIRED_407 || status == HttpStatus.UNAUTHORIZED_401) {
            return authorization.isPresent()
                    ? "incorrect username or password, or the proxy does not support Basic authentication"
                    : "credentials required; add them to the proxy URL (http://USER:PASSWORD@HOST:PORT)";
        }
        if (status == HttpStatus.FORBIDDEN_403) {
            return "the proxy must allow CONNECT to port " + server.getPort()
                    + " from this host (Squid allows only port 443 by default; see the SSL_ports ACL)";
        }
        return HttpStatus.isServerError(status) && status != HttpStatus.NOT_IMPLEMENTED_501
                ? "the proxy probably cannot resolve or reach the peer"
                : "the proxy may not support CONNECT";
    }

    @Override
    public boolean requiresTunnel(Origin server) {
        return true;
    }

    /**
     * Delays the use of a tunnel until the {@code CONNECT} write has returned. Jetty uses the tunnel as soon as the
     * proxy responds, so the first request could otherwise fail with {@code WritePendingException}.
     */
    @Override
    public ClientConnectionFactory newClientConnectionFactory(ClientConnectionFactory http) {
        return (endPoint, context) -> {
            CompletableFuture<Void> written = new CompletableFuture<>();
            Promise<Connection> tunnel = promiseIn(context);
            context.put(
                    Connection.PROMISE_CONTEXT_KEY,
                    Promise.<Connection>from(open -> after(written, () -> tunnel.succeeded(open)), tunnel::failed));
            return super.newClientConnectionFactory(notifyingOnWrite(written, http))
                    .newConnection(endPoint, context);
        };
    }

    /**
     * Wraps a connection factory to complete {@code written} once the {@code CONNECT} request has been written. Jetty
     * calls the factory twice: first for the connection to the proxy, and then for the tunnel. It writes the request
     * while completing the promise for the first connection.
     */
    private static ClientConnectionFactory notifyingOnWrite(
            CompletableFuture<Void> written, ClientConnectionFactory http) {
        AtomicBoolean isTunnel = new AtomicBoolean();
        return (endPoint, context) -> {
            if (isTunnel.getAndSet(true)) {
                return http.newConnection(endPoint, context);
            }
            Promise<Connection> connected = promiseIn(context);
            context.put(
                    Connection.PROMISE_CONTEXT_KEY,
                    Promise.<Connection>from(
                            open -> {
                                try {
                                    connected.succeeded(open);
                                } finally {
                                    written.complete(null);
                                }
                            },
                            connected::failed));
            return http.newConnection(endPoint, context);
        };
    }

    private static void after(CompletionStage<Void> written, Runnable then) {
        written.thenRun(then);
    }

    @SuppressWarnings("unchecked") // Jetty's context map is untyped.
    private static Promise<Connection> promiseIn(Map<String, Object> context) {
        return (Promise<Connection>) Objects.requireNonNull(context.get(Connection.PROMISE_CONTEXT_KEY));
    }
}
