package dev.rafthttp.internal.health;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingListener;
import dev.rafthttp.fixture.RecordingStats;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.peer.context.PendingEvents;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerEvent.StreamEnd;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class PeerHealthTest {
    private final VirtualScheduler clock = new VirtualScheduler();
    private final RecordingListener metrics = new RecordingListener();
    private final PeerEvents events = new RecordingStats(new RecordingCallback(), metrics, clock, Runnable::run).path;
    private final Envelope message = Envelope.of(TestMessages.heartbeat(1));
    private int streams;

    private void attach() {
        events.emit(new PeerEvent.StreamOpened(StreamType.values()[streams++], Direction.OUTBOUND));
    }

    private void detach() {
        StreamType type = StreamType.values()[--streams];
        events.emit(new PeerEvent.StreamClosed(type, Direction.OUTBOUND, new IOException("reset"), StreamEnd.LOST));
    }

    @Test
    void shouldBeInactiveInitially() {
        assertThat(events.health().activeSince()).isEmpty();
    }

    @Test
    void shouldRecordTimeOfFirstAttach() {
        Instant attached = clock.now();
        attach();
        clock.advance(Duration.ofSeconds(1));
        attach();
        detach();
        clock.advance(Duration.ofSeconds(1));

        assertThat(events.health().activeSince()).contains(attached);
        assertThat(metrics.count("active", true)).isEqualTo(1);
    }

    @Test
    void shouldBecomeInactiveWhenLastStreamDetaches() {
        attach();
        attach();
        detach();

        detach();

        assertThat(events.health().activeSince()).isEmpty();
        assertThat(metrics.count("active", false)).isEqualTo(1);
    }

    @Test
    void shouldBeInactiveWhileStreamsAreSilent() {
        attach();
        clock.advance(Duration.ofSeconds(3));

        events.health().checkSilence(Duration.ofSeconds(3).toNanos(), false);
        assertThat(events.health().activeSince()).isPresent();

        events.health().checkSilence(Duration.ofSeconds(3).toNanos(), true);
        events.health().checkSilence(Duration.ofSeconds(3).toNanos(), true);
        clock.advance(Duration.ofSeconds(3));
        assertThat(events.health().activeSince()).isEmpty();
        assertThat(metrics.count("unreachable")).isEqualTo(1);

        events.health().checkSilence(0, true);
        assertThat(events.health().activeSince()).contains(clock.now());
    }

    @Test
    void shouldCountSilenceFromLastSuccessfulPost() {
        attach();
        clock.advance(Duration.ofSeconds(3));
        events.emit(new InternalEvent.Posted(message, 0));

        events.health().checkSilence(Duration.ofSeconds(3).toNanos(), true);
        assertThat(events.health().activeSince()).isPresent();

        clock.advance(Duration.ofSeconds(3));
        events.health().checkSilence(Duration.ofSeconds(6).toNanos(), true);
        assertThat(events.health().activeSince()).isEmpty();
    }

    @Test
    void shouldResetActivationTimeAfterFailedPost() {
        events.emit(new InternalEvent.Posted(message, 0));
        PendingEvents pending = new PendingEvents(events);
        pending.postFailed(message, 0, false, new IOException("refused"));
        pending.emit();
        clock.advance(Duration.ofSeconds(1));
        Instant again = clock.now();
        events.emit(new InternalEvent.Posted(message, 0));
        clock.advance(Duration.ofSeconds(1));
        events.emit(new InternalEvent.Posted(message, 0));

        assertThat(events.health().activeSince()).contains(again);
    }

    @Test
    void shouldStayActiveWhenPostFailsWhileStreamIsAttached() {
        attach();

        PendingEvents pending = new PendingEvents(events);
        pending.postFailed(message, 0, false, new IOException("refused"));
        pending.emit();

        assertThat(events.health().activeSince()).isPresent();
    }

    @ParameterizedTest
    @CsvSource({
        "507, not enough space for the snapshot (9 more bytes needed), true",
        "500, failed to save KV snapshot (write tmp1: no space left on device), true",
        "500, failed to process raft message (state.tmp: No space left on device), true",
        "500, failed to save KV snapshot (unexpected EOF), false",
        "500, failed to process raft message (stopped), false"
    })
    void shouldRefuseOnlyGroupsSnapshotsForFiveSecondsWhenPeerIsFull(int status, String text, boolean isFull) {
        attach();
        rejectSnapshot(7, 0, status, text);

        clock.advance(Duration.ofMillis(4_999));
        assertThat(events.health()
                        .snapshotRejection(7)
                        .filter(error -> error.getMessage().contains(text))
                        .isPresent())
                .isEqualTo(isFull);
        assertThat(events.health().snapshotRejection(8)).isEmpty();
        assertThat(events.health().outage()).isEmpty();
        assertThat(events.health().activeSince()).isPresent();

        clock.advance(Duration.ofMillis(1));
        assertThat(events.health().snapshotRejection(7)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1000000, false", "500000, false", "499000, true", "0, true"})
    void shouldEndPauseWhenPeerAcceptsSnapshotOfAtLeastHalfTheSize(long acceptedBytes, boolean isPaused) {
        rejectSnapshot(7, 1_000_000, 507, "not enough space for the snapshot");

        events.emit(new InternalEvent.Posted(snapshot(8), acceptedBytes));

        assertThat(events.health().snapshotRejection(7).isPresent()).isEqualTo(isPaused);
    }

    @Test
    void shouldAllowOneAttemptInFiveSecondsWhenOnlySmallSnapshotsFit() {
        int attempts = 0;
        for (int tick = 0; tick < 200; tick++) {
            if (events.health().snapshotRejection(7).isEmpty()) {
                attempts++;
                rejectSnapshot(7, 1 << 30, 507, "not enough space for the snapshot");
            }
            events.emit(new InternalEvent.Posted(snapshot(8), 1 << 20));
            clock.advance(Duration.ofMillis(100));
        }

        assertThat(attempts).isEqualTo(4);
    }

    private Envelope snapshot(long group) {
        return new Envelope(events.peer(), group, TestMessages.snapshot(1));
    }

    private void rejectSnapshot(long group, long dataBytes, int status, String text) {
        var response =
                Rejection.parse(PeerFixture.CLUSTER, status, Map.of(Protocol.CLUSTER_ID, List.of("cafe")), text + "\n");
        PendingEvents pending = new PendingEvents(events);
        pending.postRejected(
                snapshot(group),
                dataBytes,
                new PeerException(FailureReason.REJECTED, "rejected", new RejectedException(response)));
        pending.emit();
    }

    /** Nothing would mark such a peer as inactive while its post is silent. */
    @Test
    void shouldNotKnowPeerAliveWhenOnlyPostsHaveReachedIt() {
        events.emit(new InternalEvent.Posted(message, 0));
        assertThat(events.health().isKnownAlive()).isFalse();

        attach();
        assertThat(events.health().isKnownAlive()).isTrue();
    }

    /** The status, snapshots and the peer's mailbox need the lock, and an appender may block. */
    @Test
    void shouldLogWithoutHoldingLock() {
        List<Boolean> heldLock = new ArrayList<>();
        var appender = new AppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent line) {
                heldLock.add(Thread.holdsLock(events.health()));
            }
        };
        appender.start();
        Logger logger = (Logger) LoggerFactory.getLogger(OutageLog.class);
        logger.addAppender(appender);
        try (LogLines log = LogLines.of(OutageLog.class)) {
            PendingEvents pending = new PendingEvents(events);
            pending.postFailed(message, 0, false, new IOException("refused"));
            pending.emit();
            attach();

            clock.advance(Duration.ofSeconds(3));
            events.health().checkSilence(Duration.ofSeconds(3).toNanos(), true);
            events.health().checkSilence(0, true);

            detach();
            var wrongMember = new PeerException(FailureReason.WRONG_MEMBER, "other cluster");
            events.emit(new PeerEvent.DialFailed(StreamType.MESSAGE, wrongMember, false));

            assertThat(log.warnings()).hasSize(3);
            assertThat(heldLock).hasSize(5).containsOnly(false);
        } finally {
            logger.detachAppender(appender);
        }
    }

    @Test
    void shouldStayInactiveAfterClose() {
        attach();
        events.health().close();

        events.emit(new InternalEvent.Posted(message, 0));
        attach();

        assertThat(events.health().activeSince()).isEmpty();
        assertThat(metrics.count("active", true)).isEqualTo(1);
        assertThat(metrics.count("active", false)).isEqualTo(1);
    }
}
