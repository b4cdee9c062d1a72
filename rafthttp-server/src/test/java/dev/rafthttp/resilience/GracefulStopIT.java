package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.TestMember;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.util.component.LifeCycle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a leader that is mounted on a server which stops gracefully, while a request still needs a commit. */
class GracefulStopIT {
    private static final MemberId LEADER = new MemberId(1);

    private final CompletableFuture<Void> requested = new CompletableFuture<>();
    private final CompletableFuture<Void> committed = new CompletableFuture<>();
    private final Server server = new Server(new InetSocketAddress("127.0.0.1", 0));
    private final TestMember follower = new TestMember(2, this::acknowledge);
    private final JettyRaftTransport leader = JettyRaftTransport.builder(LEADER, new ClusterId(0xcafe))
            .unreachableTimeout(Timeouts.LONG)
            .build(response -> {
                committed.complete(null);
                return RaftCallback.ACCEPTED;
            });

    private void acknowledge(Lane lane, Message append) {
        follower.transport().send(TestMember.message(MessageType.MsgAppResp, 2, 1, append.getIndex()));
    }

    @AfterEach
    void close() throws Exception {
        committed.complete(null);
        leader.close();
        follower.close();
        server.stop();
    }

    @ParameterizedTest
    @EnumSource
    void shouldCommitLateWriteAndThenStop(Dialect dialect) throws Exception {
        start(dialect);
        try (RawConnection client = RawConnection.to(server.getURI())) {
            client.send("GET /write HTTP/1.0\n\n");
            requested.join();

            CompletableFuture<Void> stopped =
                    CompletableFuture.runAsync(() -> LifeCycle.stop(server), task -> new Thread(task).start());
            await().until(server.getConnectors()[0]::isShutdown);
            // Jetty now closes a connection that is idle for one second.
            await().during(Duration.ofSeconds(5)).until(this::isConnected);
            leader.send(TestMember.message(MessageType.MsgApp, 1, 2, 1));

            assertThat(client.status()).isEqualTo(200);
            await().until(stopped::isDone);
            assertThat(stopped).isCompleted();
        }
    }

    private void start(Dialect dialect) throws Exception {
        ServletContextHandler context = new ServletContextHandler("/");
        context.addServlet(
                new HttpServlet() {
                    @Override
                    protected void doGet(HttpServletRequest request, HttpServletResponse response) {
                        requested.complete(null);
                        committed.join();
                    }
                },
                "/write");
        leader.mountOn(context);
        server.setHandler(new GracefulHandler(context));
        server.setStopTimeout(Duration.ofHours(1).toMillis());
        server.start();
        leader.addPeer(follower.id(), List.of(follower.url()), dialect);
        leader.start();
        follower.transport()
                .addPeer(LEADER, List.of(URI.create("http://" + server.getURI().getAuthority())), dialect);
        await().until(this::isConnected);
    }

    private boolean isConnected() {
        return follower.isAttached(LEADER, Lane.MESSAGE)
                && leader.status().peers().get(0).lanes().get(Lane.MSGAPP).attached();
    }
}
