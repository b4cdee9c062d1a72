package dev.rafthttp.internal.client.connector;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.rafthttp.testkit.TunnelProxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.eclipse.jetty.client.CompletableResponseListener;
import org.eclipse.jetty.client.ContentResponse;
import org.eclipse.jetty.http.HttpFields;
import org.junit.jupiter.api.Test;

class ForwardProxyIT {
    @Test
    void shouldNotLoseRequestsWhenProxyRespondsImmediately() throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> exchange.sendResponseHeaders(204, -1));
        server.start();
        URI url = URI.create("http://peer.invalid:" + server.getAddress().getPort());
        try (TunnelProxy proxy = new TunnelProxy();
                AnyHostClient client = new AnyHostClient(ClientTls.transport(Optional.empty()))) {
            ForwardProxy.use(client, proxy.url());
            client.start();

            for (int round = 0; round < 200; round++) {
                assertThat(Stream.generate(() -> inNewTunnel(client, url))
                                .limit(4)
                                .toList())
                        .allSatisfy(response ->
                                assertThat(response.join().getStatus()).isEqualTo(204));
            }
        } finally {
            server.stop(0);
        }
    }

    @Test
    void shouldNotSendProxyCredentialsToPeer() throws Exception {
        CompletableFuture<Set<String>> headers = new CompletableFuture<>();
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            headers.complete(exchange.getRequestHeaders().keySet());
            exchange.sendResponseHeaders(204, -1);
        });
        server.start();
        try (TunnelProxy proxy = new TunnelProxy();
                AnyHostClient client = new AnyHostClient(ClientTls.transport(Optional.empty()))) {
            ForwardProxy.use(
                    client, URI.create("http://user:secret@" + proxy.url().getAuthority()));
            client.start();

            client.GET("http://peer.invalid:" + server.getAddress().getPort());

            assertThat(headers.join()).contains("Host").noneMatch(name -> name.endsWith("uthorization"));
        } finally {
            server.stop(0);
        }
    }

    private static CompletableFuture<ContentResponse> inNewTunnel(AnyHostClient client, URI url) {
        return new CompletableResponseListener(
                        client.newRequest(url).headers(headers -> headers.put(HttpFields.CONNECTION_CLOSE)))
                .send();
    }
}
