package dev.rafthttp.internal.client.connector;

import dev.rafthttp.internal.net.UrlHost;
import java.net.URI;
import org.eclipse.jetty.client.Connection;
import org.eclipse.jetty.client.Destination;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.HttpClientTransport;
import org.eclipse.jetty.client.Origin;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.transport.HttpResponse;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.util.Promise;
import org.eclipse.jetty.util.component.LifeCycle;

/**
 * Jetty's client, for all hosts that {@link UrlHost} accepts. Jetty's own client refuses some of them, such as
 * {@code a_b}.
 */
public class AnyHostClient extends HttpClient {
    /** A host that Jetty accepts. No request goes there. */
    private static final String PROXY = "host.invalid";

    /** Of a response, as of a request. By default Jetty collects headers until the heap is full. */
    private static final int MAX_HEADER_BYTES = 8 << 10;

    /** Makes a client over Jetty's default transport, with or without TLS. */
    public AnyHostClient() {}

    /** Makes a client over the connections of a transport. */
    public AnyHostClient(HttpClientTransport transport) {
        super(transport);
    }

    @Override
    public Request newRequest(URI url) {
        if (url.getHost() != null || url.getRawAuthority() == null) {
            return super.newRequest(url);
        }
        UrlHost host = UrlHost.of(url);
        String text = url.toString();
        int start = url.getScheme().length() + "://".length();
        URI asJettyTakesIt = URI.create(text.substring(0, start)
                + PROXY
                + text.substring(start + url.getRawAuthority().length()));
        Request request = super.newRequest(asJettyTakesIt).host(host.name());
        return request.port(host.port() < 0 ? request.getPort() : host.port());
    }

    /**
     * Closes the connection of a request if the response is a refusal. The server may not be the one that is meant, and only a
     * new connection looks its name up again.
     */
    public static Request closingOnRefusal(Request request) {
        return request.onResponseHeaders(response -> {
            if (response.getStatus() >= HttpStatus.MULTIPLE_CHOICES_300) {
                closeAfter(response);
            }
        });
    }

    /** Closes the connection after a response, instead of keeping it in the pool. Call when its headers have arrived. */
    public static void closeAfter(Response response) {
        // Any other is a copy that Jetty passes on after "Expect: 100-continue" has failed, which ends the connection.
        if (response instanceof HttpResponse arriving) {
            arriving.addHeader(HttpFields.CONNECTION_CLOSE);
        }
    }

    @Override
    public void newConnection(Destination destination, Promise<Connection> promise) {
        if (destination.getProxy() instanceof ForwardProxy proxy) {
            Origin.Address server = destination.getOrigin().getAddress();
            super.newConnection(
                    destination,
                    Promise.from(promise::succeeded, failure -> promise.failed(proxy.explain(server, failure))));
        } else {
            super.newConnection(destination, promise);
        }
    }

    @Override
    protected void doStart() throws Exception {
        setMaxResponseHeadersSize(MAX_HEADER_BYTES);
        super.doStart();
    }

    @Override
    public void close() {
        LifeCycle.stop(this);
    }
}
