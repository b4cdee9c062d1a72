package dev.rafthttp.internal.client.connector;

import dev.rafthttp.UrlHost;
import java.net.URI;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.client.Connection;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.HttpProxy;
import org.eclipse.jetty.client.Origin;
import org.eclipse.jetty.io.ClientConnectionFactory;
import org.eclipse.jetty.util.Promise;

/**
 * A forward proxy through which every connection is a {@code CONNECT} tunnel, also to an {@code http} URL. A proxy that saw the
 * requests could buffer the streams. Immutable.
 */
public final class ForwardProxy extends HttpProxy {
    private ForwardProxy(UrlHost host) {
        super(host.name(), host.port());
    }

    /** Makes a client use the proxy at {@code http://host:port} for all requests. */
    public static void use(HttpClient client, URI url) {
        client.getProxyConfiguration().addProxy(new ForwardProxy(UrlHost.of(url)));
    }

    @Override
    public boolean requiresTunnel(Origin server) {
        return true;
    }

    /**
     * Jetty uses a tunnel as soon as the proxy has responded. If the thread that wrote the {@code CONNECT} has not returned by then, the
     * first request fails with a {@code WritePendingException}. So the tunnel is handed over only after both.
     */
    @Override
    public ClientConnectionFactory newClientConnectionFactory(ClientConnectionFactory http) {
        return (endPoint, context) -> {
            CompletableFuture<Void> written = new CompletableFuture<>();
            Promise<Connection> tunnel = promiseIn(context);
            context.put(
                    Connection.PROMISE_CONTEXT_KEY,
                    Promise.<Connection>from(open -> after(written, () -> tunnel.succeeded(open)), tunnel::failed));
            return super.newClientConnectionFactory(telling(written, http)).newConnection(endPoint, context);
        };
    }

    /** Jetty writes the {@code CONNECT} within the promise of the first connection, that to the proxy. The second is the tunnel. */
    private static ClientConnectionFactory telling(CompletableFuture<Void> written, ClientConnectionFactory http) {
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

    @SuppressWarnings("unchecked") // Jetty's context has no types
    private static Promise<Connection> promiseIn(Map<String, Object> context) {
        return (Promise<Connection>) Objects.requireNonNull(context.get(Connection.PROMISE_CONTEXT_KEY));
    }
}
