package dev.rafthttp.internal.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.jetty.FallbackPool;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.client.BytesRequestContent;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IteratingCallback;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.Scheduler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One test for each unspecified Jetty behavior that our connectors rely on. See docs/design/jetty.md. */
class JettyAssumptionsTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final String GET = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";

    private final QueuedThreadPool pool = new FallbackPool("server");
    private final Server server = new Server(pool);
    private final List<AutoCloseable> resources = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
        server.stop();
    }

    /** Otherwise a push stream's request never completes, and is not redialed. Fails before Jetty 12.1.10. */
    @Test
    void shouldReportAbortThatArrivesWhileWriteCompletes() {
        IOException reset = new IOException("connection reset");
        List<Throwable> failures = new ArrayList<>();
        IteratingCallback sender = new IteratingCallback() {
            @Override
            protected Action process() {
                return Action.SCHEDULED;
            }

            @Override
            protected void onSuccess() {
                abort(reset);
            }

            @Override
            protected void onFailure(Throwable cause) {
                failures.add(cause);
            }
        };
        sender.iterate();

        sender.succeeded();

        assertThat(failures).containsExactly(reset);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWaitForSelectorWhenEndPointDeclinesToReadOrWrite(boolean tls) throws Exception {
        ServerConnector connector = new ServerConnector(server, 0, 1, factories(tls)) {
            @Override
            protected SocketChannelEndPoint newEndPoint(
                    SocketChannel channel, ManagedSelector selector, SelectionKey key) {
                return new OneCallPerSelection(channel, selector, key, getScheduler());
            }
        };
        connector.setHost(LOOPBACK.getHostAddress());
        server.addConnector(connector);
        serve((request, response, callback) -> {
            response.write(true, Content.Source.asByteBuffer(request), callback);
            return true;
        });
        HttpClient client = client(new ClientConnector() {
            @Override
            protected EndPoint newEndPoint(SelectableChannel channel, ManagedSelector selector, SelectionKey key) {
                return new OneCallPerSelection((SocketChannel) channel, selector, key, getScheduler());
            }
        });
        byte[] body = new byte[256 << 10];
        new Random(1).nextBytes(body);

        for (int i = 0; i < 2; i++) {
            assertThat(newRequest(client, tls, connector.getLocalPort())
                            .body(new BytesRequestContent(body))
                            .send()
                            .getContent())
                    .isEqualTo(body);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRunOnlyNonBlockingBodyCallbacksOnSelectorThread(boolean tls) throws Exception {
        List<Thread> handshakeAndHandler = new CopyOnWriteArrayList<>();
        FairConnector connector = connector(factories(tls));
        connector.addBean(new SslHandshakeListener() {
            @Override
            public void handshakeSucceeded(Event event) {
                handshakeAndHandler.add(Thread.currentThread());
            }
        });
        CompletableFuture<Request> handled = new CompletableFuture<>();
        serve((request, response, callback) -> {
            handshakeAndHandler.add(Thread.currentThread());
            FairConnectorTest.authenticate(request);
            return handled.complete(request);
        });
        Socket socket = connect(connector, tls);
        write(socket, "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n");
        Request request = handled.get(30, SECONDS);
        // Wait until only the acceptor and the selector are busy. If the handler had not returned yet, its thread would
        // run the callback.
        await().until(() -> pool.getBusyThreads() == 2);
        CompletableFuture<Thread> reader = new CompletableFuture<>();

        request.demand(Invocable.from(InvocationType.NON_BLOCKING, () -> reader.complete(Thread.currentThread())));
        write(socket, "x");

        Thread selectorThread = threadOf(connector.getSelectorManager().getBean(ManagedSelector.class));
        assertThat(reader.get(30, SECONDS)).isEqualTo(selectorThread);
        assertThat(handshakeAndHandler).hasSize(tls ? 2 : 1).doesNotContain(selectorThread);
    }

    @Test
    void shouldCustomizeOnlyParsedRequests() throws Exception {
        List<String> customized = new CopyOnWriteArrayList<>();
        HttpConfiguration http = new HttpConfiguration();
        http.addCustomizer((request, responseHeaders) -> {
            customized.add(request.getMethod());
            return request;
        });
        FairConnector connector = connector(new HttpConnectionFactory(http));
        server.start();
        Socket socket = connect(connector, false);

        write(socket, GET + "PUT / HTTP/1.1\r\nHost: localhost\r\nContent-Length: none\r\n\r\n");

        assertThat(readAll(socket)).containsSubsequence("HTTP/1.1 404", "HTTP/1.1 400");
        assertThat(customized).containsExactly("GET");
    }

    @Test
    void shouldLetHandlerBorrowReadInterestDuringExchange() throws Exception {
        FairConnector connector = connector(new HttpConnectionFactory());
        BlockingQueue<Runnable> exchanges = new LinkedBlockingQueue<>();
        List<Boolean> borrowed = new CopyOnWriteArrayList<>();
        serve((request, response, callback) -> exchanges.add(() -> {
            AbstractEndPoint endPoint = (AbstractEndPoint)
                    request.getConnectionMetaData().getConnection().getEndPoint();
            borrowed.add(endPoint.tryFillInterested(Callback.NOOP));
            borrowed.add(endPoint.getFillInterest().onFail(new CancellationException()));
            callback.succeeded();
        }));
        Socket socket = connect(connector, false);

        for (int i = 0; i < 2; i++) {
            write(socket, GET);
            await().until(() -> !exchanges.isEmpty());
            exchanges.remove().run();
        }

        assertThat(borrowed).containsExactly(true, true, true, true);
    }

    @Test
    void shouldDeferClientAbortUntilDemandCallbackReturns() throws Exception {
        FairConnector connector = connector(new HttpConnectionFactory());
        serve((request, response, callback) -> {
            response.write(false, US_ASCII.encode("x"), Callback.NOOP);
            return true;
        });
        Semaphore entered = new Semaphore(0);
        Semaphore leave = new Semaphore(0);
        resources.add(leave::release);
        CompletableFuture<Void> failed = new CompletableFuture<>();
        var request = newRequest(client(new ClientConnector()), false, connector.getLocalPort())
                .onResponseContentSource((response, body) -> body.demand(() -> {
                    entered.release();
                    leave.acquireUninterruptibly();
                }))
                .onResponseFailure((response, failure) -> failed.complete(null));
        request.send(result -> {});
        assertThat(entered.tryAcquire(30, SECONDS)).isTrue();

        CompletableFuture<Boolean> aborted = request.abort(new IOException("aborted by the test"));

        assertThat(failed).isNotDone();
        leave.release();
        assertThat(aborted.get(30, SECONDS)).isTrue();
        failed.get(30, SECONDS);
    }

    /** An endpoint that allows only one read and one write per selection. */
    private static final class OneCallPerSelection extends SocketChannelEndPoint {
        private final AtomicBoolean mayRead = new AtomicBoolean();
        private final AtomicBoolean mayWrite = new AtomicBoolean();

        OneCallPerSelection(SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler) {
            super(channel, selector, key, scheduler);
        }

        @Override
        public Runnable onSelected() {
            mayRead.set(true);
            mayWrite.set(true);
            return super.onSelected();
        }

        @Override
        public int fill(ByteBuffer buffer) throws IOException {
            return mayRead.getAndSet(false) ? super.fill(buffer) : 0;
        }

        @Override
        public boolean flush(ByteBuffer... buffers) throws IOException {
            return BufferUtil.remaining(buffers) == 0 || (mayWrite.getAndSet(false) && super.flush(buffers));
        }
    }

    private static Thread threadOf(ManagedSelector selector) throws Exception {
        return CompletableFuture.supplyAsync(Thread::currentThread, task -> selector.submit(keys -> task.run()))
                .get(30, SECONDS);
    }

    private FairConnector connector(ConnectionFactory... factories) throws IOException {
        FairConnector connector = new FairConnector(
                server, pool, new UnauthenticatedExecutor(pool), MemberAddresses.none(), factories[0]);
        connector.setConnectionFactories(List.of(factories));
        connector.bind(new InetSocketAddress(LOOPBACK, 0));
        server.addConnector(connector);
        return connector;
    }

    private static ConnectionFactory[] factories(boolean tls) throws Exception {
        if (!tls) {
            return new ConnectionFactory[] {new HttpConnectionFactory()};
        }
        TestCa.Issued issued = new TestCa("ca").issue("server", "localhost", LOOPBACK.getHostAddress());
        KeyStore keys = KeyStore.getInstance("JKS");
        keys.load(null, null);
        keys.setKeyEntry("server", issued.key(), "secret".toCharArray(), new Certificate[] {issued.certificate()});
        SslContextFactory.Server context = new SslContextFactory.Server();
        context.setKeyStore(keys);
        context.setKeyStorePassword("secret");
        return AbstractConnectionFactory.getFactories(context, new HttpConnectionFactory());
    }

    private void serve(Request.Handler handler) throws Exception {
        server.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                return handler.handle(request, response, callback);
            }
        });
        server.start();
    }

    private HttpClient client(ClientConnector connector) throws Exception {
        connector.setSslContextFactory(new SslContextFactory.Client(true));
        HttpClient client = new HttpClient(new HttpClientTransportOverHTTP(connector));
        client.start();
        resources.add(client::stop);
        return client;
    }

    private static org.eclipse.jetty.client.Request newRequest(HttpClient client, boolean tls, int port) {
        return client.newRequest(LOOPBACK.getHostAddress(), port)
                .scheme(tls ? "https" : "http")
                .timeout(30, SECONDS);
    }

    private Socket connect(FairConnector connector, boolean tls) throws Exception {
        Socket socket;
        if (tls) {
            SslContextFactory.Client context = new SslContextFactory.Client(true);
            context.start();
            socket = context.newSslSocket();
        } else {
            socket = new Socket();
        }
        resources.add(socket);
        socket.connect(new InetSocketAddress(LOOPBACK, connector.getLocalPort()));
        return socket;
    }

    private static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(US_ASCII));
    }

    private static String readAll(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    }
}
