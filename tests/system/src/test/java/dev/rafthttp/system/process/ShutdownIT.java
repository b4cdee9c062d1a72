package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.fixture.EventReader;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import java.io.DataInputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Sends SIGTERM to sidecar b while its node is attached. */
class ShutdownIT extends SidecarFixture {
    /** A grace period that is longer than any of the tests. */
    private static final String LONG_GRACE = "3600s";

    private ChildProcess sidecar;
    private DataInputStream node;

    private void startAndSignal(String grace) throws Exception {
        sidecar = Jvm.rafthttp(List.of(
                        "sidecar",
                        "--member-id=b",
                        "--cluster-id=cafe",
                        "--peer=a=" + peerA,
                        "--peer=b=" + peerB,
                        "--listen-node=" + nodeB,
                        "--snapshot-dir=" + directory.resolve("snapshots"),
                        "--state-dir=" + directory.resolve("state"),
                        "--shutdown-grace=" + grace))
                .start(directory.resolve("log"));
        running.add(sidecar);
        sidecar.awaitHealthy(nodeB);
        node = attach(nodeB);
        try (EventReader events = EventReader.open(http, nodeB, "")) {
            sidecar.process().toHandle().destroy();
            events.await("draining");
        }
    }

    @Test
    void shouldDeliverMessagesInBothDirectionsUntilNodeDetaches() throws Exception {
        a();
        attach(nodeA);
        startAndSignal(LONG_GRACE);
        awaitStreams(nodeA);
        awaitStreams(nodeB);
        Message reply = Sidecars.message(2).toBuilder()
                .setFrom(Sidecars.B.value())
                .setTo(Sidecars.A.value())
                .build();

        post(frames(1, 1));
        assertThat(next(node)).isEqualTo(Sidecars.message(1));
        assertThat(get(nodeB.resolve("/readyz")).statusCode()).isEqualTo(503);
        assertThat(get(nodeB.resolve("/healthz")).statusCode()).isEqualTo(200);
        try (EventReader late = EventReader.open(http, nodeB, "")) {
            late.await("draining", "\"graceSeconds\":3600.0");
        }
        request("POST", nodeB.resolve("/v1/messages"), "application/octet-stream", Sidecars.frame(reply));
        node.close();

        assertThat(sidecar.awaitExit(AWAIT_TIMEOUT)).isZero();
        assertThat(firstPeerOf(nodeA).get("received").getAsLong()).isOne();
    }

    @Test
    void shouldExitAfterGracePeriodWhenNodeRemainsAttached() throws Exception {
        startAndSignal("1s");

        assertThat(sidecar.awaitExit(AWAIT_TIMEOUT)).isZero();
    }

    @Test
    void shouldExitImmediatelyOnSecondSignal() throws Exception {
        startAndSignal(LONG_GRACE);

        assertThat(sidecar.terminate()).isEqualTo(143);
    }
}
