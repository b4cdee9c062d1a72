package dev.rafthttp.internal.client.connector;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.net.UrlHost;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.eclipse.jetty.client.Connection;
import org.eclipse.jetty.client.Destination;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.HttpClientTransport;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.http.HttpCookieStore;
import org.eclipse.jetty.http.HttpScheme;
import org.eclipse.jetty.util.Promise;
import org.eclipse.jetty.util.SocketAddressResolver;
import org.eclipse.jetty.util.component.LifeCycle;

/**
 * An HTTP client that supports all host names accepted by {@link UrlHost}, including those that Jetty would reject,
 * such as {@code a_b}, and hosts with several addresses, of which some may not work.
 *
 * <p>Every request to a peer or to a relay's next hop gets its connection from this class. It therefore enforces that a
 * member that requires client certificates never connects without TLS.
 */
public class AnyHostClient extends HttpClient {
    /** A placeholder host that passes Jetty's validation. It is replaced before the request is sent. */
    private static final String PLACEHOLDER_HOST = "host.invalid";

    /**
     * The maximum size of the response headers, which matches the limit for request headers. By default, Jetty does not
     * limit their size.
     */
    private static final int MAX_HEADER_BYTES = 8 << 10;

    private final AddressOrder order = new AddressOrder();
    private volatile Consumer<List<InetSocketAddress>> dialListener = addresses -> {};
    private volatile AddressBook book = member -> Optional.empty();

    /** Creates a client with the given transport. */
    public AnyHostClient(HttpClientTransport transport) {
        super(transport);
    }

    /**
     * Sets the resolver, whose addresses are dialed in a {@link ConnectRace}. The client's transport must have been
     * created by {@link ClientTls#transport}.
     */
    public void resolveWith(SocketAddressResolver resolver) {
        setSocketAddressResolver((host, port, context, promise) ->
                resolver.resolve(host, port, context, new Lookup(host, port, context, promise)));
    }

    /** Receives the result of a DNS lookup, and passes the addresses to dial to Jetty, which starts to connect. */
    private final class Lookup implements Promise<List<InetSocketAddress>> {
        private final String host;
        private final int port;
        private final Map<String, Object> context;
        private final Promise<List<InetSocketAddress>> jetty;

        /** The member whose host name is resolved. Empty for an IP literal. */
        private final Optional<MemberId> member;

        Lookup(String host, int port, Map<String, Object> context, Promise<List<InetSocketAddress>> jetty) {
            this.host = host;
            this.port = port;
            this.context = context;
            this.jetty = jetty;
            member = !UrlHost.isLiteral(host) && context.get(Destination.CONTEXT_KEY) instanceof Destination destination
                    ? Optional.ofNullable(ClientTls.memberOf(destination.getOrigin()))
                    : Optional.empty();
        }

        @Override
        public void succeeded(List<InetSocketAddress> found) {
            dialListener.accept(found);
            connect(order.sort(found), fallbackAddress());
        }

        @Override
        public void failed(Throwable cause) {
            Optional<InetSocketAddress> last = fallbackAddress();
            if (last.isPresent()) {
                connect(List.of(), last);
            } else {
                jetty.failed(cause);
            }
        }

        private void connect(List<InetSocketAddress> resolved, Optional<InetSocketAddress> last) {
            List<InetSocketAddress> all =
                    Stream.concat(resolved.stream(), last.stream()).distinct().toList();
            List<InetSocketAddress> wrong = all.stream()
                    .filter(address -> member.isPresent() && book.isWrong(member.get(), address))
                    .toList();
            List<InetSocketAddress> others =
                    all.stream().filter(address -> !wrong.contains(address)).toList();
            jetty.succeeded(
                    others.isEmpty()
                            ? PeerConnector.race(all, List.of(), context)
                            : PeerConnector.race(others, wrong, context));
            // If a new address has just been recorded, the restart for it may have missed this connect.
            Optional<InetSocketAddress> latest = fallbackAddress();
            if (latest.isPresent() && !latest.equals(last)) {
                member.ifPresent(AnyHostClient.this::restartConnects);
            }
        }

        private Optional<InetSocketAddress> fallbackAddress() {
            return member.flatMap(book::fallbackOf).map(address -> new InetSocketAddress(withHost(address), port));
        }

        /** Jetty takes the name for SNI and for the certificate check from the address. */
        private InetAddress withHost(InetAddress address) {
            try {
                return address instanceof Inet6Address ipv6 && ipv6.getScopeId() != 0
                        ? Inet6Address.getByAddress(host, ipv6.getAddress(), ipv6.getScopeId())
                        : InetAddress.getByAddress(host, address.getAddress());
            } catch (UnknownHostException invalidLength) {
                throw new AssertionError(invalidLength);
            }
        }
    }

    /** Sets the address book for requests that are tagged with a member. Requires {@link #resolveWith}. */
    public void useAddressBook(AddressBook next) {
        book = next;
    }

    AddressBook addressBook() {
        return book;
    }

    /** Sets the listener that receives the host's addresses before each new connection. It must not block. */
    public void onDial(Consumer<List<InetSocketAddress>> listener) {
        dialListener = listener;
    }

    @Override
    public Request newRequest(URI url) {
        return order.track(newRequestToAnyHost(url)).onResponseHeaders(book::onHeaders);
    }

    private Request newRequestToAnyHost(URI url) {
        if (url.getHost() != null || url.getRawAuthority() == null) {
            return super.newRequest(url);
        }
        UrlHost host = UrlHost.of(url);
        String text = url.toString();
        int start = url.getScheme().length() + "://".length();
        URI placeholderUrl = URI.create(text.substring(0, start)
                + PLACEHOLDER_HOST
                + text.substring(start + url.getRawAuthority().length()));
        Request request = super.newRequest(placeholderUrl).host(host.name());
        return request.port(host.port() < 0 ? request.getPort() : host.port());
    }

    /**
     * Closes the connection after the response instead of pooling it. Must be called from the headers callback, on a
     * transport created by {@link ClientTls}.
     */
    public static void closeAfter(Response response) {
        PeerConnectionPool.closeOnRelease(response.getRequest().getConnection());
    }

    /**
     * Closes the sockets to a member that are still connecting, and starts again with a DNS lookup. Jetty's pool counts
     * a pending connect as a future connection, even if its request was aborted, and would open no other. It does not
     * notice the restart, so no request fails. Requires {@link #resolveWith}.
     */
    public void restartConnects(MemberId member) {
        ((PeerConnector) getClientConnector())
                .abortConnects(origin -> member.equals(ClientTls.memberOf(origin)), new ConnectRestarted());
    }

    /** The failure of a connect that is tried again. */
    private static final class ConnectRestarted extends Exception {
        ConnectRestarted() {
            super("connect restarted", null, false, false);
        }
    }

    @Override
    public void newConnection(Destination destination, Promise<Connection> promise) {
        if (ClientTls.requiresHttps(getHttpClientTransport())
                && !HttpScheme.HTTPS.is(destination.getOrigin().getScheme())) {
            promise.failed(new PeerException(
                    FailureReason.CANNOT_SEND,
                    "mutual TLS requires an https URL, so nothing was sent; change the peer's URL to https"));
            return;
        }
        super.newConnection(destination, Promise.from(promise::succeeded, failure -> {
            if (failure instanceof ConnectRestarted) {
                newConnection(destination, promise);
            } else if (destination.getProxy() instanceof ForwardProxy proxy) {
                promise.failed(proxy.explain(destination.getOrigin().getAddress(), failure));
            } else {
                promise.failed(failure);
            }
        }));
    }

    @Override
    protected void doStart() throws Exception {
        setMaxResponseHeadersSize(MAX_HEADER_BYTES);
        // Jetty's default store is unbounded, so a server could fill the heap with cookies.
        setHttpCookieStore(new HttpCookieStore.Empty());
        super.doStart();
    }

    @Override
    public void close() {
        LifeCycle.stop(this);
    }
}
