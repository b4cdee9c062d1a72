package dev.rafthttp.admin.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.raft.RaftStatus.Outage;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerEvent.StreamEnd;
import dev.rafthttp.spi.PeerListener;
import java.io.EOFException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class OutagesTest extends ObserverFixture {

    private void failDial(MemberId from, MemberId to) {
        links.get(List.of(from, to))
                .onEvent(new PeerEvent.DialFailed(StreamType.MESSAGE, PeerException.unreachable("refused"), false));
    }

    @Test
    void shouldMergeOutagesWhenMemberFlaps() {
        setLinks(C, false);
        failDial(B, C);
        assertThat(observer.status().outages())
                .extracting(Outage::member, Outage::from, Outage::reason, Outage::ended)
                .containsExactly(tuple(C, List.of(A, B), Optional.of("refused"), Optional.empty()));

        pass(20_000);
        setLinks(C, true);
        pass(1_000);
        setLinks(C, false);
        setLinks(C, true);

        assertThat(observer.status().unreachable()).isEmpty();
        assertThat(observer.status().outages()).singleElement().satisfies(outage -> {
            assertThat(outage.ended()).isPresent();
            assertThat(outage.interruptions()).isEqualTo(2);
        });
    }

    @Test
    void shouldMarkMemberUnreachableWhenLastInboundStreamCloses() {
        links.get(List.of(B, C)).onEvent(new PeerEvent.StreamOpened(StreamType.MESSAGE, Direction.INBOUND));
        failDial(A, C);
        failDial(B, C);
        assertThat(observer.status().unreachable()).isEmpty();

        links.get(List.of(B, C))
                .onEvent(new PeerEvent.StreamClosed(
                        StreamType.MESSAGE, Direction.INBOUND, new EOFException(), StreamEnd.LOST));
        assertThat(observer.status().unreachable()).containsExactly(C);
    }

    @Test
    void shouldIgnoreCloseOfStreamThatNeverOpened() {
        links.get(List.of(B, C)).onEvent(new PeerEvent.StreamOpened(StreamType.MESSAGE, Direction.INBOUND));
        failDial(A, C);
        failDial(B, C);

        links.get(List.of(B, C))
                .onEvent(new PeerEvent.StreamClosed(
                        StreamType.MSGAPP, Direction.INBOUND, new EOFException(), StreamEnd.LOST));

        assertThat(observer.status().unreachable()).isEmpty();
    }

    @Test
    void shouldDiscardInitialOutageWhenNewMemberConnects() {
        MemberId added = new MemberId(0xd);
        PeerListener link = observer.linksOf(A).forPeer(added);
        link.onEvent(new PeerEvent.Started(() -> status(added)));
        pass(10_000);
        assertThat(observer.status().outages()).extracting(Outage::member).containsExactly(added);

        link.onEvent(new PeerEvent.ActiveChanged(true));
        assertThat(observer.status().outages()).isEmpty();
    }

    @Test
    void shouldNotReportOutageOfLastRunningMember() {
        setLinks(B, false);
        setLinks(C, false);
        pass(100);
        observer.markAlive(A);

        assertThat(observer.status().outages())
                .extracting(Outage::member, Outage::from)
                .containsExactlyInAnyOrder(tuple(B, List.of(A)), tuple(C, List.of(A)));
    }

    @Test
    void shouldReportSingleLinkFailureAfterSettlingTime() {
        links.get(List.of(A, C)).onEvent(new PeerEvent.ActiveChanged(false));
        assertThat(observer.status().outages()).isEmpty();
        pass(3_000);

        assertThat(observer.status().unreachable()).isEmpty();
        assertThat(observer.status().outages())
                .extracting(Outage::member, Outage::from)
                .containsExactly(tuple(C, List.of(A)));
    }

    @Test
    void shouldReportOnlyLocalMemberWhenLocalDialFails() {
        observer = observer(Optional.of(A));
        setLinks(A, false);
        assertThat(observer.status().unreachable()).containsExactly(B, C);
        failDial(B, A);

        assertThat(observer.status().unreachable()).containsExactly(A);
        assertThat(observer.status().outages()).extracting(Outage::member).containsExactly(A);
    }

    @Test
    void shouldNotEndOutageAsRecoveryWhenMemberIsRemoved() {
        setLinks(B, false);
        setLinks(B, true);
        pass(1_000);
        setLinks(C, false);
        pass(10_000);

        remove(C);

        assertThat(observer.status().outages())
                .extracting(Outage::member, Outage::removed)
                .containsExactly(tuple(C, Optional.of(true)), tuple(B, Optional.empty()));
    }

    @Test
    void shouldListOutagesOfLocalNodeExceptTheWaitForItsFirstSession() {
        observer = observer(Optional.of(A));
        observer.setNodeAttached(A, false);
        pass(10_000);
        observer.setNodeAttached(A, true);
        assertThat(observer.status().outages()).isEmpty();

        observer.setNodeAttached(A, false);
        pass(100);
        observer.setNodeAttached(A, true);

        assertThat(observer.status().outages()).singleElement().satisfies(outage -> {
            assertThat(outage.member()).isEqualTo(A);
            assertThat(outage.from()).isEmpty();
            assertThat(outage.ended()).isPresent();
        });
    }

    private void failDials(String error) {
        links.get(List.of(A, C))
                .onEvent(new PeerEvent.DialFailed(StreamType.MESSAGE, PeerException.unreachable(error), false));
    }

    private void crash() {
        links.get(List.of(A, C))
                .onEvent(new PeerEvent.StreamClosed(
                        StreamType.MESSAGE, Direction.INBOUND, new EOFException("closed"), StreamEnd.LOST));
        setLinks(C, false);
        failDials("Connection refused");
        pass(5_000);
    }

    @Test
    void shouldKeepFirstCauseWhenRestartFailsDialsForAMoment() {
        crash();
        failDials("no response in 1000 ms");
        pass(1_000);
        observer.status();
        setLinks(C, true);
        pass(60_000);

        assertThat(observer.status().outages())
                .extracting(Outage::reason, Outage::laterReason)
                .containsExactly(tuple(Optional.of("Connection refused"), Optional.empty()));
    }

    @Test
    void shouldShowLaterCauseBesideFirstWhenItHasLasted() {
        crash();
        for (int timeout = 1_000; timeout < 1_004; timeout++) {
            failDials("no response in " + timeout + " ms");
            pass(1_000);
        }
        failDials("Connection reset");
        setLinks(C, true);

        assertThat(observer.status().outages())
                .extracting(Outage::reason, Outage::laterReason)
                .containsExactly(tuple(Optional.of("Connection refused"), Optional.of("no response in 1000 ms")));
    }
}
