package dev.rafthttp.admin.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SendFailuresTest {
    private static final MemberId PEER = new MemberId(2);

    private final AtomicLong nanos = new AtomicLong();
    private final SendFailures failures = new SendFailures(nanos::get);
    private final PeerListener peer = failures.forPeer(PEER);
    private final Envelope append = new Envelope(
            PEER, 0, Message.newBuilder().setType(MessageType.MsgApp).build());

    @BeforeEach
    void addPeer() {
        peer.onEvent(new PeerEvent.Started(() -> {
            throw new AssertionError();
        }));
    }

    private List<Problem> problems() {
        Diagnosis diagnosis = new Diagnosis(MemberId::toString);
        failures.addTo(diagnosis);
        return diagnosis.problems(new RaftObserver(Optional.empty()).status(), List.of());
    }

    private void overflowAfter(int seconds) {
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
        for (int i = 0; i < 100; i++) {
            peer.onEvent(new PeerEvent.Dropped(Direction.OUTBOUND, Lane.MSGAPP, append, DropReason.QUEUE_FULL, ""));
        }
    }

    @Test
    void shouldSuggestInFlightLimitOnlyWhileQueueKeepsOverflowing() {
        overflowAfter(0);
        assertThat(problems()).isEmpty();

        overflowAfter(1);
        overflowAfter(1);
        assertThat(problems()).singleElement().asString().contains("queue_overflowing", "MaxInflightBytes");

        overflowAfter(120);
        assertThat(problems()).isEmpty();
    }

    @Test
    void shouldEvictOldestSnapshotFailureWhenLimitIsReached() {
        for (long group = 1; group <= SendFailures.MAX_SNAPSHOT_FAILURES + 1; group++) {
            failures.snapshotEnded(PEER, group, "disk full");
        }

        failures.snapshotEnded(PEER, 1, "disk full");
        assertThat(problems()).isEmpty();
        failures.snapshotEnded(PEER, 3, "disk full");
        assertThat(problems()).singleElement().asString().contains("group 3");
    }

    @Test
    void shouldReportFailingSnapshotEvenIfOtherGroupsSucceed() {
        failures.snapshotEnded(PEER, 7, "disk full");
        failures.snapshotEnded(PEER, 8, "");
        failures.snapshotEnded(PEER, 7, "disk full");

        assertThat(problems()).singleElement().asString().contains("snapshot_failing", "group 7", "disk full");
    }

    @Test
    void shouldForgetSnapshotFailuresWhenPeerReturns() {
        failures.snapshotEnded(PEER, 7, "connection refused");
        failures.snapshotEnded(PEER, 7, "connection refused");

        peer.onEvent(new PeerEvent.ActiveChanged(true));

        assertThat(problems()).isEmpty();
    }
}
