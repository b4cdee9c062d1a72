package dev.rafthttp.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ClosedPort;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.server.handler.QoSHandler;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs the library guide's recipe for a leader that shares the application's Jetty server, with a smaller pool. */
class SharedServerTest {
    private static final int THREADS = 16;
    private static final int MAX_REQUESTS = THREADS / 2;
    private static final int WRITES = 2 * THREADS;
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final MemberId LEADER = new MemberId(1);
    private static final MemberId FOLLOWER = new MemberId(2);

    private final CompletableFuture<Void> committed = new CompletableFuture<>();
    private final List<RawConnection> clients = new ArrayList<>();
    private final Server server = new Server(new QueuedThreadPool(THREADS));
    private final JettyRaftTransport leader = JettyRaftTransport.builder(LEADER, CLUSTER)
            .peer(FOLLOWER, ClosedPort.URL.toString())
            .unreachableTimeout(Timeouts.LONG)
            .build(response -> {
                committed.complete(null);
                return RaftCallback.ACCEPTED;
            });
    private final JettyRaftTransport follower = JettyRaftTransport.builder(FOLLOWER, CLUSTER)
            .unreachableTimeout(Timeouts.LONG)
            .build(envelope -> RaftCallback.ACCEPTED);

    /** Blocks its thread until the follower has responded. */
    private final HttpServlet write = new HttpServlet() {
        @Override
        protected void doGet(HttpServletRequest request, HttpServletResponse response) {
            committed.join();
        }
    };

    @AfterEach
    void close() throws Exception {
        committed.complete(null);
        clients.forEach(RawConnection::close);
        follower.close();
        leader.close();
        server.stop();
    }

    @Test
    void shouldAdmitFollowerWhenMoreRequestsThanThreadsWaitForCommit() throws Exception {
        QoSHandler limit = startLeader();
        for (int i = 0; i < WRITES; i++) {
            clients.add(RawConnection.to(server.getURI()).send("GET /write HTTP/1.0\n\n"));
        }
        await().until(() -> limit.getSuspendedRequestCount() == WRITES - MAX_REQUESTS);

        follower.addPeer(LEADER, List.of(URI.create("http://" + server.getURI().getAuthority())));
        follower.start();
        follower.send(Message.newBuilder()
                .setType(MessageType.MsgAppResp)
                .setFrom(FOLLOWER.value())
                .setTo(LEADER.value())
                .build());

        assertThat(clients).allSatisfy(client -> assertThat(client.status()).isEqualTo(200));
    }

    private QoSHandler startLeader() throws Exception {
        ServerConnector connector = new ServerConnector(server, 1, 1);
        connector.setHost("127.0.0.1");
        server.addConnector(connector);
        ServletContextHandler context = new ServletContextHandler("/");
        context.addServlet(write, "/write");
        leader.mountOn(context);

        QoSHandler limit = new QoSHandler(context);
        limit.setMaxRequestCount(MAX_REQUESTS);
        limit.excludePath("/raft/*");
        server.setHandler(new GracefulHandler(limit));
        server.setStopTimeout(Timeouts.LONG.toMillis());
        server.start();
        leader.start();
        return limit;
    }
}
