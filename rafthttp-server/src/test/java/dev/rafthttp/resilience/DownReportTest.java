package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.TcpProxy;
import dev.rafthttp.transport.fixture.TestMember;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests what member a learns of member b over real connections. The timeouts are long, so silence reports nothing. */
class DownReportTest implements RaftCallback {
    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final TestMember a = new TestMember(1, builder -> builder).onMessage(this);
    private final TestMember b = new TestMember(2, builder -> builder);

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        calls.add("message " + envelope.message().getIndex());
        return ACCEPTED;
    }

    @Override
    public void reportDown(MemberId id) {
        calls.add("down " + id);
    }

    @AfterEach
    void close() {
        a.close();
        b.close();
    }

    private void deliver(long index) {
        await().until(() -> {
            b.transport().send(TestMember.message(MessageType.MsgHeartbeat, 2, 1, index));
            return calls.contains("message " + index);
        });
    }

    private List<String> reports() {
        return calls.stream().filter(call -> call.startsWith("down")).toList();
    }

    @ParameterizedTest
    @EnumSource
    void shouldReportOnceWhenPeerStopsAndReturns(Dialect dialect) {
        a.transport().addPeer(b.id(), List.of(b.url()), dialect);
        b.transport().addPeer(a.id(), List.of(a.url()), dialect);
        a.awaitStreamsTo(b);
        b.awaitStreamsTo(a);
        deliver(1);

        b.close();
        await().until(() -> calls.contains("down 2"));
        b.start(b.builder().listen("127.0.0.1", 0));
        b.transport().addPeer(a.id(), List.of(a.url()), dialect);
        deliver(2);

        assertThat(reports()).containsExactly("down 2");
    }

    @Test
    void shouldReportBeforeFirstMessageWhenOnlyNewProcessRevealsRestart() {
        try (TcpProxy toB = new TcpProxy(b.url())) {
            toB.silent(true);
            a.addPeer(b, toB.url());
            b.addPeer(a, a.url());
            deliver(1);

            b.close();
            b.start(b.builder().listen("127.0.0.1", 0));
            b.addPeer(a, a.url());
            deliver(2);
        }

        assertThat(calls.stream().distinct()).containsExactly("message 1", "down 2", "message 2");
    }

    @Test
    void shouldReportWhenPeerLosesItsNodeButKeepsItsStreams() {
        a.connect(b);

        TransportInternals.of(b.transport()).peers().replaceNode(null);

        await().untilAsserted(() -> assertThat(calls).containsExactly("down 2"));
        assertThat(b.hasStreamsTo(a)).isTrue();
    }

    @Test
    void shouldReportOnlyWhenStreamsThroughProxyDoNotReopen() {
        try (TcpProxy toA = new TcpProxy(a.url());
                TcpProxy toB = new TcpProxy(b.url())) {
            a.addPeer(b, toB.url());
            b.addPeer(a, toA.url());
            for (long round = 1; round <= 3; round++) {
                a.awaitStreamsTo(b);
                deliver(round);
                toA.cut();
                toB.cut();
            }
            deliver(4);
            assertThat(reports()).isEmpty();

            b.close();

            await().untilAsserted(() -> assertThat(reports()).containsExactly("down 2"));
        }
    }
}
