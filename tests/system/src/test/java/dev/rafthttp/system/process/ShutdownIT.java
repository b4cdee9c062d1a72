package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.fixture.EventReader;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.SidecarLauncher;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sends SIGTERM to sidecar b while its node is attached. */
@Tag("service")
class ShutdownIT extends SidecarFixture {
    /** A grace period that is longer than any of the tests. */
    private static final String LONG_GRACE = "3600s";

    private ChildProcess sidecar;
    private TestNode node;

    private void startAndSignal(String grace) throws Exception {
        sidecar = SidecarLauncher.member("b", "cafe")
                .peer("a", peerA)
                .peer("b", peerB)
                .listenNode(nodeB)
                .snapshotDir(directory.resolve("snapshots"))
                .options("--shutdown-grace=" + grace)
                .fromClassPath()
                .start(directory.resolve("log"));
        running.add(sidecar);
        sidecar.awaitHealthy(nodeB);
        node = attach(optionsOfB());
        sidecar.process().toHandle().destroy();
        node.next(ToNode.FrameCase.DRAINING);
    }

    @Test
    void shouldDeliverMessagesInBothDirectionsUntilNodeDetaches() throws Exception {
        TestNode a = startWithNode(optionsOfA());
        startAndSignal(LONG_GRACE);
        awaitStreams(nodeA);
        awaitStreams(nodeB);
        Message reply = Sidecars.message(2).toBuilder()
                .setFrom(Sidecars.B.value())
                .setTo(Sidecars.A.value())
                .build();

        a.send(Sidecars.message(1));
        assertThat(node.nextMessage()).isEqualTo(Sidecars.message(1));
        assertThat(get(nodeB.resolve("/readyz")).statusCode()).isEqualTo(503);
        assertThat(get(nodeB.resolve("/healthz")).statusCode()).isEqualTo(200);
        try (EventReader late = EventReader.open(http, nodeB, "")) {
            late.await("draining", "\"graceSeconds\":3600.0");
        }
        node.send(reply);
        node.close();

        assertThat(sidecar.awaitExit(AWAIT_TIMEOUT)).isZero();
        assertThat(a.nextMessage()).isEqualTo(reply);
    }

    @Test
    void shouldExitAfterGracePeriodWhenNodeRemainsAttached() throws Exception {
        startAndSignal("1s");

        assertThat(node.goodbye().getReason()).isEqualTo(Goodbye.Reason.REASON_SHUTDOWN);
        assertThat(sidecar.awaitExit(AWAIT_TIMEOUT)).isZero();
    }

    @Test
    void shouldExitImmediatelyOnSecondSignal() throws Exception {
        startAndSignal(LONG_GRACE);

        assertThat(sidecar.terminate()).isEqualTo(143);
    }
}
