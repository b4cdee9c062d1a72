package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UsageWarningsTest {
    private static final List<URI> UNREACHABLE = List.of(URI.create("http://127.0.0.1:1"));

    private final LogLines log = LogLines.named("dev.rafthttp");
    private final List<JettyRaftTransport> transports = new ArrayList<>();

    @AfterEach
    void close() {
        transports.forEach(JettyRaftTransport::close);
        log.close();
    }

    @Test
    void shouldWarnOnceWhenSendingBeforeStart() {
        JettyRaftTransport transport = member(1, Dialect.PUSH);

        transport.send(heartbeatTo(0xb));
        transport.send(List.of(heartbeatTo(0xb)));

        assertThat(log.warnings())
                .containsExactly("member 1 is sending before its transport has started; call start()");
    }

    @Test
    void shouldListKnownPeersWhenRecipientIsUnknown() {
        JettyRaftTransport transport = member(1, Dialect.PUSH);
        transport.start();

        transport.send(heartbeatTo(12));

        assertThat(log.warnings()).anyMatch(line -> line.contains("unknown peer c; the known peers are [b]"));
    }

    @Test
    void shouldWarnOnlyWhenPathsThatPeerNeedsAreNotServed() {
        JettyRaftTransport mounted = member(1, Dialect.PUSH);
        mounted.mountOn(new ServletContextHandler("/"));
        JettyRaftTransport forEtcd = member(2, Dialect.ETCD);
        ServletContextHandler context = new ServletContextHandler("/");
        forEtcd.mountOn(context);
        forEtcd.mountEtcdPathsOn(context);
        member(3, Dialect.PUSH);
        member(4, Dialect.ETCD).mountOn(new ServletContextHandler("/"));

        transports.forEach(JettyRaftTransport::start);

        await().untilAsserted(() -> assertThat(log.warnings())
                .filteredOn(line -> line.contains("call listen()"))
                .satisfiesExactlyInAnyOrder(
                        line -> assertThat(line).startsWith("member 3 neither listens nor is mounted"),
                        line -> assertThat(line).startsWith("member 4 does not serve /version")));
    }

    private JettyRaftTransport member(long id, Dialect dialect) {
        JettyRaftTransport transport =
                JettyRaftTransport.builder(new MemberId(id), new ClusterId(1)).build(envelope -> RaftCallback.ACCEPTED);
        transports.add(transport);
        transport.addPeer(new MemberId(0xb), UNREACHABLE, dialect);
        return transport;
    }

    private static Message heartbeatTo(long id) {
        return Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(1)
                .setTo(id)
                .build();
    }
}
