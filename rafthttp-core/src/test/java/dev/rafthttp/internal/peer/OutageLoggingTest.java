package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerEvent.StreamEnd;
import dev.rafthttp.testkit.LogLines;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class OutageLoggingTest {
    private static final PeerException REFUSED = PeerException.unreachable("connection refused");

    @AutoClose
    private final LogLines log = LogLines.named("dev.rafthttp");

    private final PeerHarness harness = new PeerHarness(config -> config.streamTimeout(Duration.ofSeconds(5)), false);

    private List<OutboundStream> connect() {
        return Stream.of(StreamType.values())
                .map(type -> harness.attach(type, new ScriptedSink()))
                .toList();
    }

    private void reset(List<OutboundStream> streams) {
        streams.forEach(stream -> stream.close(PeerException.unreachable("connection reset")));
    }

    private void failDials(RaftTransportException cause) {
        for (StreamType type : StreamType.values()) {
            PeerParts.dialFailed(harness.peer, type, PeerHarness.URL, cause, false);
        }
    }

    private void failDialsFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            failDials(REFUSED);
            harness.send(heartbeat(i));
            harness.pass(999);
        }
    }

    private void closeInboundGracefully() {
        harness.accept(StreamType.MESSAGE).close(PeerException.gracefulClose());
    }

    @Test
    void shouldLogOneWarningAndOneRecoveryPerCrash() {
        reset(connect());
        failDialsFor(600);
        connect();

        assertThat(log.warnings()).containsExactly("lost connection to peer 2: connection reset; reconnecting");
        assertThat(log.texts())
                .hasSize(3)
                .startsWith("connected to peer 2")
                .last()
                .asString()
                .matches("connected to peer 2 after 600\\d{3} ms \\(\\d+ messages dropped\\)");
    }

    @Test
    void shouldNotLogRecoveryUntilBothStreamsAreOpen() {
        failDialsFor(1);

        harness.attach(StreamType.MESSAGE, new ScriptedSink());
        PeerParts.dialFailed(harness.peer, StreamType.MSGAPP, PeerHarness.URL, REFUSED, false);
        assertThat(log.texts()).containsExactly("connection refused; retrying");

        harness.attach(StreamType.MSGAPP, new ScriptedSink());
        assertThat(log.texts()).hasSize(2);
    }

    @Test
    void shouldLogConnectionInEtcdDialectOnlyForOwnDial() {
        Peer peer = new PeerHarness(config -> config, Dialect.ETCD, false).peer;

        peer.events().emit(new PeerEvent.StreamOpened(StreamType.MESSAGE, Direction.OUTBOUND));
        assertThat(peer.activeSince()).isPresent();
        assertThat(log.texts()).isEmpty();

        peer.events().emit(new PeerEvent.StreamOpened(StreamType.MESSAGE, Direction.INBOUND));
        assertThat(log.texts()).containsExactly("connected to peer 2");
    }

    @Test
    void shouldLogEndOfSilenceInEtcdDialectOnlyWhenOwnStreamIsHeard() {
        PeerHarness etcd = new PeerHarness(config -> config, Dialect.ETCD, false);
        Duration silence = Duration.ofMinutes(1);
        etcd.peer.events().emit(new PeerEvent.StreamOpened(StreamType.MESSAGE, Direction.INBOUND));
        etcd.fixture.scheduler.advance(silence);
        etcd.peer.health().checkSilence(silence.toNanos(), true);

        etcd.peer.events().emit(new PeerEvent.StreamOpened(StreamType.MESSAGE, Direction.OUTBOUND));
        etcd.peer.health().checkSilence(silence.toNanos(), true);
        assertThat(log.texts())
                .containsExactly(
                        "connected to peer 2",
                        "peer 2 has been silent for 60000 ms, because of the network, its host or a hung process");

        etcd.peer.health().checkSilence(0, true);
        assertThat(log.texts()).hasSize(3).last().asString().startsWith("connected to peer 2 after");
    }

    @Test
    void shouldNotWarnWhenStreamIsResetDuringRenewal() {
        PeerHarness etcd = new PeerHarness(config -> config, Dialect.ETCD, false);
        etcd.peer.events().emit(new PeerEvent.StreamOpened(StreamType.MESSAGE, Direction.INBOUND));

        etcd.peer
                .events()
                .emit(new PeerEvent.StreamClosed(
                        StreamType.MESSAGE, Direction.INBOUND, PeerException.gracefulClose(), StreamEnd.LOST));
        etcd.fixture.scheduler.advance(Duration.ofSeconds(2));

        assertThat(log.texts()).containsExactly("connected to peer 2");
    }

    @Test
    void shouldWarnOnceWhenSilentPeerTimesOut() {
        harness.peer.start();
        connect();

        harness.pass(10_000);
        failDialsFor(10);

        assertThat(log.warnings()).singleElement().asString().startsWith("peer 2 has been silent for");
    }

    @Test
    void shouldNotWarnAboutCleanShutdown() {
        List<OutboundStream> streams = connect();

        closeInboundGracefully();
        reset(streams);
        failDialsFor(60);
        streams = connect();

        assertThat(log.warnings()).isEmpty();
        assertThat(log.texts()).hasSize(3).contains("peer 2 has shut down");

        reset(streams);
        harness.pass(1_000);
        assertThat(log.warnings()).as("a later crash").hasSize(1);
    }

    @Test
    void shouldNotWarnWhenShutdownFollowsLostStreams() {
        reset(connect());
        failDials(REFUSED);
        harness.pass(500);

        closeInboundGracefully();
        failDialsFor(5);

        assertThat(log.texts()).containsExactly("connected to peer 2", "peer 2 has shut down");
    }

    @Test
    void shouldWarnAboutCrashAfterStreamRenewal() {
        List<OutboundStream> streams = connect();
        closeInboundGracefully();
        harness.accept(StreamType.MESSAGE).begin();

        reset(streams);
        harness.pass(1_000);

        assertThat(log.warnings()).hasSize(1);
    }

    @Test
    void shouldWarnWhenPeerRestartsInAnotherCluster() {
        closeInboundGracefully();
        failDialsFor(1);

        failDials(new PeerException(FailureReason.WRONG_MEMBER, "other cluster"));

        assertThat(log.warnings()).containsExactly("other cluster; retrying");
    }

    @Test
    void shouldRateLimitLogWhenLinkFlaps() {
        for (int i = 0; i < 100; i++) {
            reset(connect());
        }
        assertThat(log.warnings()).hasSize(3);
        assertThat(log.texts()).hasSize(7);

        failDialsFor(6);
        assertThat(log.warnings()).hasSize(4).last().asString().contains("similar messages suppressed");
    }
}
