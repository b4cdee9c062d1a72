package dev.rafthttp.internal.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.ContainerLifeCycle;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the guard in an application's server, on which a transport is mounted. */
class GuardInstallerTest {
    private static final int INPUT_BUFFER_BYTES = 64 << 10;
    private static final String MALFORMED = "GET / HTTP/1.1\r\nHost: localhost\r\nContent-Length: none\r\n\r\n";
    private static final String MISSING = "GET /missing HTTP/1.1\r\nHost: localhost\r\n\r\n";
    private static final String LAST = "GET /raft/probing HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

    private final ArrayByteBufferPool.Tracking buffers = new ArrayByteBufferPool.Tracking();
    private final PausingPool responders = new PausingPool();
    private final Server server = new Server(responders, null, buffers);
    private final ServletContextHandler context = new ServletContextHandler("/");
    private final LogLines log = LogLines.named("dev.rafthttp");
    private final JettyRaftTransport transport =
            JettyRaftTransport.builder(new MemberId(1), new ClusterId(1)).build(envelope -> RaftCallback.ACCEPTED);

    @AfterEach
    void stop() throws Exception {
        responders.resumed.complete(null);
        transport.close();
        server.stop();
        log.close();
    }

    /** Wraps a connection factory, as a metrics library does. */
    private static final class Delegating extends ContainerLifeCycle implements ConnectionFactory {
        private final ConnectionFactory http;

        Delegating(ConnectionFactory http, boolean isBean) {
            this.http = http;
            if (isBean) {
                addBean(http);
            }
        }

        @Override
        public String getProtocol() {
            return http.getProtocol();
        }

        @Override
        public List<String> getProtocols() {
            return http.getProtocols();
        }

        @Override
        public Connection newConnection(Connector connector, EndPoint endPoint) {
            return http.newConnection(connector, endPoint);
        }
    }

    private ServerConnector addConnector() {
        return addConnector(UnaryOperator.identity());
    }

    private ServerConnector addConnector(UnaryOperator<ConnectionFactory> wrapper) {
        HttpConfiguration http = new HttpConfiguration();
        http.setInputBufferSize(INPUT_BUFFER_BYTES);
        http.setSendDateHeader(false);
        ServerConnector connector = new ServerConnector(
                server, new QueuedThreadPool(), null, null, 1, 1, wrapper.apply(new HttpConnectionFactory(http)));
        connector.setHost("127.0.0.1");
        server.addConnector(connector);
        return connector;
    }

    /** Uses the order of the library guide, in which the context has no server when the transport is mounted. */
    private void mountAndStart() throws Exception {
        transport.mountOn(context);
        server.setHandler(new GracefulHandler(context));
        server.start();
        transport.start();
    }

    @Test
    void shouldProtectEveryConnector() throws Exception {
        addConnector();
        ServerConnector second = addConnector();
        mountAndStart();

        assertProtected(second);
    }

    @Test
    void shouldProtectConnectorWhenItIsAddedToRunningServer() throws Exception {
        mountAndStart();
        ServerConnector late = addConnector();
        server.manage(late);
        late.start();

        assertProtected(late);
    }

    @Test
    void shouldProtectConnectorWhenItRestartsWithAnotherErrorHandler() throws Exception {
        ServerConnector connector = addConnector();
        mountAndStart();
        connector.stop();
        server.setErrorHandler(new ErrorHandler());
        connector.start();

        assertKeepsBuffer(connector);
    }

    @Test
    void shouldProtectConnectorWhenDelegateOfItsFactoryIsBean() throws Exception {
        ServerConnector connector = addConnector(http -> new Delegating(http, true));
        mountAndStart();

        assertProtected(connector);
    }

    @Test
    void shouldWarnWhenFactoryHidesItsConfiguration() throws Exception {
        addConnector();
        addConnector(http -> new Delegating(http, false));
        mountAndStart();

        assertThat(bugWarnings()).hasSize(1);
    }

    @Test
    void shouldProtectConnectorAndKeepResponseWhenErrorHandlerThrows() throws Exception {
        ServerConnector connector = addConnector();
        server.setErrorHandler((request, response, callback) -> {
            throw new IOException("no error page");
        });
        server.start();
        String before = exchange(connector, MALFORMED);
        server.stop();
        mountAndStart();

        assertProtected(connector);
        assertThat(exchange(connector, MALFORMED)).isEqualTo(before);
    }

    @Test
    void shouldKeepErrorResponsesAndConnections() throws Exception {
        ServerConnector connector = addConnector();
        server.setHandler(context);
        server.start();
        String ambiguous = MISSING.replace("missing", "a/%2e%2e/b");
        List<String> requests = List.of(MALFORMED, MISSING + ambiguous + LAST.replace("raft/probing", "missing"));
        List<String> before = exchangeAll(connector, requests);
        server.stop();

        mountAndStart();

        assertThat(exchangeAll(connector, requests)).isEqualTo(before);
        assertThat(exchange(connector, MISSING + LAST)).containsSubsequence("HTTP/1.1 404", "HTTP/1.1 200");
    }

    @Test
    void shouldKeepApplicationsErrorHandlerRunningUntilServerStops() throws Exception {
        ServerConnector connector = addConnector();
        Handler errors = new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                Content.Sink.write(response, true, isStarted() ? "our own page" : "stopped", callback);
                return true;
            }
        };
        server.setErrorHandler(errors);
        mountAndStart();

        assertThat(exchange(connector, MALFORMED)).startsWith("HTTP/1.1 400").endsWith("our own page");
        server.stop();
        assertThat(errors.isStopped()).isTrue();
    }

    @Test
    void shouldOmitOnlyMalformedRequestFromRequestLog() throws Exception {
        ServerConnector connector = addConnector();
        List<Integer> logged = new CopyOnWriteArrayList<>();
        server.setRequestLog((request, response) -> logged.add(response.getStatus()));
        mountAndStart();

        exchangeAll(connector, List.of(MALFORMED, MISSING + LAST));
        await().until(() -> logged.contains(200));
        server.stop();

        assertThat(logged).containsExactly(404, 200);
    }

    @Test
    void shouldWarnOnceWhenServerIsAlreadyRunning() throws Exception {
        addConnector();
        addConnector();
        server.setHandler(context);
        server.start();

        transport.mountOn(context);

        assertThat(bugWarnings()).hasSize(1);
        assertThat(server.getErrorHandler()).isInstanceOf(ErrorHandler.class);
    }

    @Test
    void shouldWarnWhenApplicationReplacesGuard() throws Exception {
        addConnector();
        mountAndStart();

        server.setErrorHandler(new ErrorHandler());

        assertThat(bugWarnings()).hasSize(1);
    }

    private List<String> bugWarnings() {
        return log.warnings().stream()
                .filter(line -> line.contains("a malformed request can corrupt"))
                .toList();
    }

    private void assertProtected(ServerConnector connector) throws IOException {
        assertKeepsBuffer(connector);
        assertThat(bugWarnings()).isEmpty();
    }

    private void assertKeepsBuffer(ServerConnector connector) throws IOException {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        connector.addEventListener(new Connection.Listener() {
            @Override
            public void onClosed(Connection connection) {
                closed.complete(null);
            }
        });
        responders.pausesNext.set(true);

        assertThat(exchange(connector, MALFORMED)).startsWith("HTTP/1.1 400");
        await().until(closed::isDone);

        assertThat(buffers.getLeaks())
                .as("the buffers in use while the reader is paused")
                .anyMatch(buffer -> buffer.capacity() == INPUT_BUFFER_BYTES);
    }

    private static List<String> exchangeAll(ServerConnector connector, List<String> requests) throws IOException {
        List<String> responses = new ArrayList<>();
        for (String request : requests) {
            responses.add(exchange(connector, request));
        }
        return responses;
    }

    private static String exchange(ServerConnector connector, String requests) throws IOException {
        return RawConnection.exchange(URI.create("http://127.0.0.1:" + connector.getLocalPort()), requests);
    }
}
