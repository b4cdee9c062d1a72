package dev.rafthttp.admin.raft;

import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeatResp;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.testkit.LogLines;
import java.io.EOFException;
import java.net.ConnectException;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests what member b's status, events and log say when its leader, member a, fails. */
class OutageStoryTest extends ObserverFixture {
    private static final Exception NO_NODE = new RejectedException(
            new Rejection(Rejection.Origin.MEMBER, RejectionReason.NO_NODE, 503, Map.of(), "", ""));

    @AutoClose
    private final LogLines log = LogLines.of(RaftReporter.class);

    private final EventLog events = new EventLog();
    private final RaftReporter reporter;
    private final PeerListener toLeader;

    OutageStoryTest() {
        startMember(B);
        connect();
        reporter = new RaftReporter(observer, events);
        toLeader = links.get(List.of(B, A));
        for (StreamType type : StreamType.values()) {
            toLeader.onEvent(new PeerEvent.StreamOpened(type, Direction.OUTBOUND));
        }
    }

    private void crash(Exception dialFailure) {
        for (StreamType type : StreamType.values()) {
            toLeader.onEvent(
                    new PeerEvent.StreamClosed(type, Direction.OUTBOUND, new EOFException(), PeerEvent.StreamEnd.LOST));
        }
        toLeader.onEvent(new PeerEvent.ActiveChanged(false));
        failDial(dialFailure);
    }

    private void failDial(Exception cause) {
        failDial(B, A, PeerException.unreachable("dial failed: " + cause, cause));
    }

    private void elect(long group, MemberId winner) {
        MemberId voter = winner.equals(B) ? C : B;
        send(group, winner, voter, message(MsgVote, 3));
        send(group, winner, voter, message(MsgHeartbeat, 3));
        send(group, voter, winner, message(MsgHeartbeatResp, 3));
    }

    private List<String> problems() {
        return new Diagnosis(MemberId::toString)
                .problems(observer.status(), List.of()).stream()
                        .map(Problem::message)
                        .toList();
    }

    private List<String> poll() {
        reporter.poll(MemberId::toString);
        return events.after(EventLog.Position.START).events().stream()
                .map(event -> event.kind() + " " + event.data())
                .toList();
    }

    @Test
    void shouldNameFailedPartAndSuccessorWhenNodeAndThenSidecarDie() {
        observer.setNodeAttached(B, true);
        send(A, B, message(MsgHeartbeat, 2));
        pass(1_900);
        crash(NO_NODE);
        pass(170);
        elect(0, C);

        String story = "its node is down while its sidecar is running; c took over after 170 ms";
        assertThat(problems()).containsExactly("Member a is unreachable: " + story);
        assertThat(poll())
                .satisfiesExactly(
                        event -> assertThat(event).startsWith("outage ").contains("\"cause\":\"node\"", story),
                        event -> assertThat(event).startsWith("election ").contains("\"leaderlessSeconds\":0.17"));
        assertThat(poll()).hasSize(2);
        assertThat(log.texts()).containsExactly("member c took over from member a after 170 ms, and leads term 3");

        pass(5_000);
        failDial(new ConnectException());
        assertThat(problems())
                .containsExactly("Member a is unreachable: its node was down while its sidecar was running;"
                        + " now its sidecar is down; c took over after 170 ms");
        assertThat(poll()).hasSize(3).last().asString().contains("\"cause\":\"process\"");

        pass(5_000);
        toLeader.onEvent(new PeerEvent.ActiveChanged(true));
        assertThat(poll()).hasSize(4).last().asString().contains("ended", "; then its sidecar was down; c took over");
    }

    @Test
    void shouldNameSuccessorWhenElectionEndsBeforeSilenceIsDetected() {
        send(A, B, message(MsgHeartbeat, 2));
        pass(1_200);
        elect(0, B);
        pass(300);
        toLeader.onEvent(new PeerEvent.ActiveChanged(false));

        assertThat(problems())
                .containsExactly("Member a is unreachable: it is silent, because of the network, its host or a hung"
                        + " process; b took over after 1.2 s");
    }

    @Test
    void shouldQuoteErrorWhenItNamesNoPart() {
        crash(new SSLHandshakeException("expired"));

        assertThat(problems()).singleElement().asString().endsWith("SSLHandshakeException: expired");
        assertThat(observer.status().outages().get(0).cause()).isEmpty();
    }

    @Test
    void shouldNotAttributeTransferToLaterOutage() {
        send(A, B, message(MsgHeartbeat, 2));
        pass(1_900);
        send(C, B, message(MsgVote, 3).setContext(ByteString.copyFromUtf8("CampaignTransfer")));
        pass(4);
        send(C, B, message(MsgHeartbeat, 3));
        pass(100);
        crash(new ConnectException());

        assertThat(problems()).containsExactly("Member a is unreachable: its process is down");
        assertThat(observer.status().elections().get(0).leaderlessSeconds()).contains(0.004);
    }

    @Test
    void shouldSumUpElectionsWhenManyGroupsLoseTheirLeader() {
        for (long group = 1; group <= 100; group++) {
            send(group, A, B, message(MsgHeartbeat, 2));
        }
        crash(new ConnectException());
        for (long group = 1; group <= 100; group++) {
            pass(3);
            elect(group, group <= 40 ? B : C);
            reporter.poll(MemberId::toString);
        }
        pass(1_000);

        assertThat(poll()).filteredOn(event -> event.startsWith("election")).hasSize(1);
        assertThat(log.texts())
                .containsExactly(
                        "100 elections: member b took over 40 groups and member c took over 60 groups within 300 ms");
        assertThat(problems())
                .containsExactly("Member a is unreachable: its process is down;"
                        + " b took over 40 groups and c took over 60 groups within 300 ms");
    }

    @Test
    void shouldNameNoCauseWhenRunningMemberIsRemoved() {
        toLeader.onEvent(new PeerEvent.ActiveChanged(false));
        toLeader.onEvent(new PeerEvent.Closed());

        assertThat(observer.status().outages().get(0).explanation()).isEmpty();
    }
}
