package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.EnumSet;
import java.util.List;
import org.eclipse.jetty.ee11.servlet.FilterHolder;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.AbstractConnector;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.gzip.GzipHandler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a transport that is mounted beside what web applications usually have. */
class HostServerTest {
    private static final MemberId PEER = ReceivingMember.PEER;

    private final Server jetty = new Server(new InetSocketAddress("127.0.0.1", 0));
    private final ServletContextHandler context = new ServletContextHandler("/");
    private final JettyRaftTransport transport = JettyRaftTransport.builder(ReceivingMember.ID, new ClusterId(0xcafe))
            .unreachableTimeout(Timeouts.LONG)
            .build(envelope -> RaftCallback.ACCEPTED);

    private RawConnection start(Dialect dialect, Handler outermost) throws Exception {
        transport.mountOn(context);
        jetty.setHandler(outermost);
        jetty.start();
        transport.addPeer(PEER, List.of(URI.create("http://127.0.0.1:1")), dialect);
        transport.start();
        return RawConnection.to(jetty.getURI());
    }

    @AfterEach
    void close() throws Exception {
        transport.close();
        jetty.stop();
    }

    @Test
    void shouldLeaveVersionPathToApplication() throws Exception {
        context.addServlet(
                new HttpServlet() {
                    @Override
                    protected void doGet(HttpServletRequest request, HttpServletResponse response) {
                        response.setStatus(418);
                    }
                },
                "/version");

        try (RawConnection client = start(Dialect.PUSH, context)) {
            assertThat(client.send(new Request("GET", "/version").bytes()).status())
                    .isEqualTo(418);
            assertThat(client.send(new Request("GET", "/members").bytes()).status())
                    .isEqualTo(404);
        }
    }

    @Test
    void shouldServeEtcdPathsOnRequest() throws Exception {
        transport.mountEtcdPathsOn(context);

        try (RawConnection client = start(Dialect.ETCD, context)) {
            assertThat(client.send(new Request("GET", "/version").bytes()).status())
                    .isEqualTo(200);
        }
    }

    @Test
    void shouldRejectContextThatIsNotRoot() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> transport.mountOn(new ServletContextHandler("/app")))
                .withMessageContainingAll("/app", "root context");
    }

    private static Request stream(Dialect dialect) {
        return dialect == Dialect.PUSH
                ? Request.stream(StreamType.MESSAGE).without("Expect")
                : Request.pull(StreamType.MESSAGE);
    }

    @ParameterizedTest
    @EnumSource
    void shouldEndStreamAtShutdownWhenServerDoesNotCountRequests(Dialect dialect) throws Exception {
        try (RawConnection peer = start(dialect, context)) {
            assertThat(peer.send(stream(dialect).bytes()).status()).isEqualTo(200);

            ((AbstractConnector) jetty.getConnectors()[0]).setShutdownIdleTimeout(Timeouts.LONG.toMillis());
            jetty.getConnectors()[0].shutdown();

            await().until(() -> jetty.getConnectors()[0].getConnectedEndPoints().isEmpty());
        }
    }

    @Test
    @SuppressWarnings("removal")
    void shouldNotLetGzipHandlerBufferResponseStream() throws Exception {
        try (RawConnection etcd = start(Dialect.ETCD, new GzipHandler(context))) {
            etcd.send(Request.pull(StreamType.MESSAGE)
                    .with("Accept-Encoding", "gzip")
                    .bytes());

            assertThat(etcd.headers()).contains(" 200 ").doesNotContain("gzip");
        }
    }

    @Test
    @ExpectedErrors("do not support asynchronous requests")
    void shouldLogOneErrorWhenFilterIsNotAsynchronous() throws Exception {
        FilterHolder audit = new FilterHolder((Filter) (request, response, chain) -> chain.doFilter(request, response));
        audit.setName("audit");
        audit.setAsyncSupported(false);
        context.addFilter(audit, "/*", EnumSet.of(DispatcherType.REQUEST));

        try (LogLines log = LogLines.of(ErrorGuard.class);
                RawConnection first = start(Dialect.PUSH, context);
                RawConnection second = RawConnection.to(jetty.getURI())) {
            assertThat(first.send(Request.stream(StreamType.MSGAPP).bytes()).status())
                    .isEqualTo(503);
            assertThat(second.send(new Request("GET", "/raft/probing").bytes()).status())
                    .isEqualTo(503);

            assertThat(log.texts()).singleElement().asString().contains("[audit]", "setAsyncSupported(true)");
        }
    }
}
