package dev.rafthttp.internal.server.connector;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.FreeUrls;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IO;
import org.junit.jupiter.api.Test;

class ReadyConnectorTest {
    /** Without the wait for the acceptor, one of the first attempts finds the port taken. */
    private static final int ATTEMPTS = 200;

    @Test
    void shouldLeaveItsPortFreeWhenItIsClosed() throws Exception {
        // None that another process may be given for a connection of its own meanwhile.
        int port = FreeUrls.next().getPort();
        Server server = new Server();
        server.start();
        try {
            for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
                ReadyConnector connector = new ReadyConnector(server, new HttpConnectionFactory());
                connector.setHost(InetAddress.getLoopbackAddress().getHostAddress());
                connector.setPort(port);
                connector.start();
                new Socket(InetAddress.getLoopbackAddress(), port).close();

                connector.close();

                assertThatCode(() -> new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close())
                        .as("attempt %s", attempt)
                        .doesNotThrowAnyException();
                connector.stop();
            }
        } finally {
            server.stop();
        }
    }

    @Test
    void shouldReadTheNextHeadsOnFourThreadsWhenManyRequestsEndTogether() throws Exception {
        Queue<Callback> firstOnes = new ConcurrentLinkedQueue<>();
        AtomicInteger secondOnes = new AtomicInteger();
        CompletableFuture<Void> mayEnd = new CompletableFuture<>();
        Server server = new Server();
        ReadyConnector connector = new ReadyConnector(server, new HttpConnectionFactory());
        connector.setHost(InetAddress.getLoopbackAddress().getHostAddress());
        server.addConnector(connector);
        server.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                if (request.getHttpURI().getPath().equals("/first")) {
                    firstOnes.add(callback);
                } else {
                    secondOnes.incrementAndGet();
                    mayEnd.join();
                    callback.succeeded();
                }
                return true;
            }
        });
        server.start();
        List<Socket> clients = new ArrayList<>();
        try {
            for (int i = 0; i < 20; i++) {
                Socket client = new Socket(connector.getHost(), connector.getLocalPort());
                clients.add(client);
                client.getOutputStream()
                        .write("GET /first HTTP/1.1\r\nHost: a\r\n\r\nGET /second HTTP/1.1\r\nHost: a\r\n\r\n"
                                .getBytes(StandardCharsets.US_ASCII));
            }
            await().until(() -> firstOnes.size() == 20);

            firstOnes.forEach(Callback::succeeded);

            await().during(Duration.ofMillis(200))
                    .untilAsserted(() -> assertThat(secondOnes).hasValue(4));
            mayEnd.complete(null);
            await().untilAsserted(() -> assertThat(secondOnes).hasValue(20));
        } finally {
            mayEnd.complete(null);
            clients.forEach(IO::close);
            server.stop();
        }
    }

    /** More than Java's default, and fewer than the 128 that some systems allow. */
    @Test
    void shouldLetAHundredConnectionsWaitWhenNoneIsAccepted() throws Exception {
        try (ReadyConnector connector = new ReadyConnector(new Server(), new HttpConnectionFactory())) {
            connector.setHost(InetAddress.getLoopbackAddress().getHostAddress());
            connector.open();
            InetSocketAddress address = new InetSocketAddress(connector.getHost(), connector.getLocalPort());

            for (int i = 0; i < 100; i++) {
                try (Socket socket = new Socket()) {
                    assertThatCode(() -> socket.connect(address, 20_000))
                            .as("connection %s", i)
                            .doesNotThrowAnyException();
                }
            }
        }
    }
}
