package dev.rafthttp.admin.raft;

import static dev.rafthttp.raftpb.MessageType.MsgAppResp;
import static dev.rafthttp.raftpb.MessageType.MsgPreVote;
import static dev.rafthttp.raftpb.MessageType.MsgSnap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotProgress.State;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.raft.RaftStatus.Snapshot;
import dev.rafthttp.fixture.TestStatuses;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.raftpb.ConfState;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.PeerEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SnapshotsTest extends ObserverFixture {
    private static final long INDEX = 500;
    private static final int CHUNK = 1_000;

    private final List<SnapshotProgress> inFlight = new ArrayList<>();
    private byte sequenceNumber;

    private static Message chunk(int bytes) {
        Message.Builder message = message(MsgSnap, 2);
        message.getSnapshotBuilder()
                .setData(ByteString.copyFrom(new byte[bytes]))
                .getMetadataBuilder()
                .setTerm(1)
                .setIndex(INDEX);
        return message.build();
    }

    private static SnapshotProgress transfer(
            boolean outbound, State state, long bytes, Map<SnapshotProgress.RetryReason, Integer> retries) {
        return new SnapshotProgress(
                outbound, 0, 1, INDEX, state, bytes, OptionalLong.of(CHUNK), 1, retries, Optional.empty());
    }

    private void emit(MemberId member, MemberId peer, InternalEvent event) {
        ((InternalListener) links.get(List.of(member, peer))).onEvent(event);
    }

    private void receiveChunk(long group, MemberId from) {
        emit(C, from, new InternalEvent.SnapshotArrived(new Envelope(from, group, chunk(CHUNK))));
        send(group, from, C, chunk(CHUNK).toBuilder());
        send(group, C, from, message(MsgAppResp, 2).setIndex(INDEX));
    }

    private void sendChunk(int bytes, Optional<String> failure) {
        send(A, C, chunk(bytes).toBuilder());
        emit(A, C, new InternalEvent.SnapshotReported(new Envelope(C, 0, chunk(bytes)), failure));
    }

    private void listInFlight(MemberId member, MemberId peer) {
        links.get(List.of(member, peer))
                .onEvent(new PeerEvent.Started(() -> TestStatuses.peer(
                        peer,
                        fields -> fields.snapshots = inFlight.stream()
                                .filter(each -> each.outbound() == member.equals(A))
                                .toList())));
    }

    private Snapshot only() {
        List<Snapshot> all = observer.status().snapshots();
        assertThat(all).hasSize(1);
        return all.get(0);
    }

    private List<String> problems() {
        return new Diagnosis(MemberId::toString)
                .problems(observer.status(), List.of()).stream()
                        .map(Problem::kind)
                        .toList();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 7})
    void shouldCombineChunksFromSeveralMembersAndRaiseNoAlarmAtReceiver(long group) {
        observer = observer(Optional.of(C));
        for (int second = 0; second < 40; second++) {
            send(group, C, A, message(MsgPreVote, 3));
            receiveChunk(group, A);
            emit(
                    C,
                    B,
                    new InternalEvent.SnapshotReceived(
                            new SnapshotProgress(
                                    false,
                                    group,
                                    1,
                                    INDEX,
                                    State.WAITING,
                                    CHUNK,
                                    OptionalLong.empty(),
                                    0,
                                    Map.of(),
                                    Optional.empty()),
                            Message.getDefaultInstance(),
                            Optional.empty()));
            pass(1_000);
            assertThat(problems()).containsExactly("catching_up");
        }
        assertThat(observer.status().elections())
                .singleElement()
                .extracting(RaftStatus.Election::outcome)
                .isEqualTo("unknown");
        assertThat(only().state()).isEqualTo("transferring");

        send(group, C, A, message(MsgAppResp, 2).setIndex(INDEX + 1));
        receiveChunk(group, B);

        assertThat(only().state()).isEqualTo("finished");
        assertThat(only().from()).containsExactly(A, B);
        assertThat(only().transfers()).isEqualTo(81);
        assertThat(only().bytes()).isEqualTo(40L * CHUNK + 41L * chunk(CHUNK).getSerializedSize());
        assertThat(problems()).doesNotContain("catching_up");
    }

    @Test
    void shouldEndAtLastDataAndRaiseAlarmWhenDataStops() {
        observer = observer(Optional.of(C));
        receiveChunk(0, A);
        pass(2_000);
        receiveChunk(0, A);
        pass(60_000);
        send(C, A, message(MsgPreVote, 3));

        assertThat(only().state()).isEqualTo("delivered");
        assertThat(only().ended()).contains(only().started().plusSeconds(2));
        assertThat(problems()).containsExactly("no_leader");
    }

    @Test
    void shouldCallReceiverSilentOnlyWhenNoDataMoves() {
        observer = observer(Optional.of(A));
        commit(0, A, 2, 100, B, C);
        commit(0, A, 2, 600, B);
        for (int second = 0; second < 20; second++) {
            sendChunk(CHUNK, Optional.empty());
            pass(1_000);
            send(A, B, message(MessageType.MsgHeartbeat, 2));
            send(B, A, message(MessageType.MsgHeartbeatResp, 2));
            assertThat(problems()).containsExactly("catching_up");
        }
        for (int second = 0; second < 5; second++) {
            sendChunk(0, Optional.empty());
            pass(1_000);
        }

        assertThat(problems()).contains("unresponsive", "lag").doesNotContain("catching_up");
    }

    @Test
    void shouldKeepFailureVisibleWhenLaterChunksSucceed() {
        observer = observer(Optional.of(A));
        sendChunk(CHUNK, Optional.empty());
        sendChunk(CHUNK, Optional.of("disk full"));
        assertThat(only()).extracting(Snapshot::state, Snapshot::catchingUp).containsExactly("failed", false);

        sendChunk(CHUNK, Optional.empty());
        send(C, A, message(MsgAppResp, 2).setIndex(INDEX + 1));

        assertThat(only())
                .extracting(Snapshot::state, Snapshot::failures, Snapshot::error)
                .containsExactly("finished", 1L, Optional.of("disk full"));
    }

    @Test
    void shouldMissAcknowledgementOnlyWhileSenderIsLeader() {
        observer = observer(Optional.of(A));
        send(A, B, message(MessageType.MsgHeartbeat, 2));
        sendChunk(CHUNK, Optional.of("obsolete upload"));
        sendChunk(CHUNK, Optional.empty());
        pass(5_000);
        assertThat(only().state()).isEqualTo("delivered");

        send(B, A, message(MessageType.MsgHeartbeat, 3));
        assertThat(only()).extracting(Snapshot::state, Snapshot::failures).containsExactly("sent", 1L);
        assertThat(only().ended()).isPresent();

        send(A, C, message(MessageType.MsgHeartbeat, 4));
        send(C, A, message(MsgAppResp, 4).setIndex(INDEX + 1));
        assertThat(only().state()).isEqualTo("finished");
    }

    @Test
    void shouldMissAcknowledgementOfFollowersChunkOnlyAtReceiver() {
        for (MemberId self : List.of(A, C)) {
            observer = observer(Optional.of(self));
            send(B, self, message(MessageType.MsgHeartbeat, 2));
            if (self.equals(A)) {
                sendChunk(CHUNK, Optional.empty());
            } else {
                receiveChunk(0, A);
            }
            pass(5_000);

            assertThat(only().state()).isEqualTo(self.equals(A) ? "sent" : "delivered");
        }
    }

    @Test
    void shouldKeepFailureListedWhenManySnapshotsFollow() {
        sendChunk(CHUNK, Optional.of("disk full"));
        send(C, A, message(MsgAppResp, 2).setIndex(INDEX + 1));
        for (int group = 1; group <= 100; group++) {
            receiveChunk(group, A);
        }
        pass(10_000);

        assertThat(observer.status().snapshots())
                .hasSize(33)
                .extracting(Snapshot::state)
                .containsOnlyOnce("failed");
    }

    @Test
    void shouldBeginAnewWhenFinishedSnapshotIsSentAgain() {
        sendChunk(CHUNK, Optional.empty());
        send(C, A, message(MsgAppResp, 2).setIndex(INDEX + 1));
        pass(60_000);
        sendChunk(CHUNK, Optional.empty());

        assertThat(observer.status().snapshots())
                .extracting(Snapshot::state, Snapshot::transfers)
                .containsExactly(tuple("transferring", 1L), tuple("finished", 1L));
    }

    @Test
    void shouldResumeOnlyAfterInterruption() {
        listInFlight(A, C);
        inFlight.add(transfer(true, State.RESUMING, 0, Map.of()));
        assertThat(only().state()).isEqualTo("transferring");

        inFlight.set(0, transfer(true, State.RESUMING, 10, Map.of(SnapshotProgress.RetryReason.CONNECTION, 1)));
        assertThat(only().state()).isEqualTo("resuming");
    }

    @Test
    void shouldCountRelayedSnapshotOnceAndNameItsSide() {
        listInFlight(A, C);
        listInFlight(C, A);
        inFlight.add(transfer(false, State.TRANSFERRING, CHUNK, Map.of()));
        assertThat(only()).extracting(Snapshot::side, Snapshot::bytes).containsExactly("receiving", 1_000L);

        inFlight.add(transfer(true, State.TRANSFERRING, 10, Map.of()));
        assertThat(only()).extracting(Snapshot::side, Snapshot::bytes).containsExactly("sending", 10L);

        sendChunk(0, Optional.of("refused"));
        emit(
                C,
                A,
                new InternalEvent.SnapshotReceived(
                        inFlight.get(0), Message.getDefaultInstance(), Optional.of("outcome unknown")));
        inFlight.clear();
        assertThat(only())
                .extracting(Snapshot::side, Snapshot::state, Snapshot::failures, Snapshot::error)
                .containsExactly("sending", "failed", 1L, Optional.of("refused"));
    }

    /** Returns a MicroRaft chunk, or an offer for a negative index. Each has another sequence number. */
    private Message microRaft(int chunkIndex) {
        byte[] offer = chunkIndex < 0 ? new byte[] {8, 1} : new byte[] {0x18, (byte) chunkIndex};
        byte[] context = {0x10, ++sequenceNumber, 0x1a, 2, offer[0], offer[1]};
        return chunk(chunkIndex < 0 ? 0 : CHUNK).toBuilder()
                .setContext(ByteString.copyFrom(context))
                .build();
    }

    private void sendToC(Message snapshot, Optional<String> failure) {
        send(A, C, snapshot.toBuilder());
        emit(A, C, new InternalEvent.SnapshotReported(new Envelope(C, 0, snapshot), failure));
    }

    private void heartbeatToB() {
        send(A, B, message(MessageType.MsgHeartbeat, 2));
        send(B, A, message(MessageType.MsgHeartbeatResp, 2));
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 30})
    void shouldRaiseNoAlarmAtLeaderFromMomentThatMemberReturns(int silentSeconds) {
        observer = observer(Optional.of(A));
        commit(0, A, 2, 100, B, C);
        setLinks(C, false);
        sendToC(microRaft(-1), Optional.of("unreachable"));
        pass(silentSeconds * 1_000L);
        heartbeatToB();
        assertThat(problems()).containsExactly("unreachable");

        setLinks(C, true);
        for (int tenth = 0; tenth < 45; tenth++) {
            if (tenth == 30) {
                sendToC(microRaft(-1), Optional.empty());
            }
            heartbeatToB();
            assertThat(problems()).as("after %d tenths", tenth).isEmpty();
            pass(100);
        }

        pass(1_000);
        assertThat(problems()).containsExactly("unresponsive");
    }

    @Test
    void shouldRaiseNoAlarmAtReturningMemberUntilLeaderHasHadTime() {
        observer = observer(Optional.of(C));
        setLinks(C, false);
        setLinks(C, true);
        for (int second = 0; second < 5; second++) {
            send(C, A, message(MsgPreVote, 3));
            assertThat(problems()).doesNotContain("no_leader", "no_quorum");
            pass(1_000);
        }
        assertThat(problems()).contains("no_leader");

        send(A, C, microRaft(-1).toBuilder());

        assertThat(problems()).isEmpty();
        assertThat(observer.status().leader()).contains(A);
    }

    @Test
    void shouldReportNoLeaderAtOnceWhenAnotherMemberCampaignsToo() {
        observer = observer(Optional.of(C));
        setLinks(C, false);
        setLinks(C, true);

        send(B, C, message(MsgPreVote, 3));
        send(C, A, message(MsgPreVote, 3));

        assertThat(problems()).contains("no_leader");
    }

    @Test
    void shouldShowSizeWithoutResentChunksAndForgetOffersFromOutage() {
        observer = observer(Optional.of(A));
        setLinks(C, false);
        Message.Builder older = microRaft(-1).toBuilder();
        older.getSnapshotBuilder().getMetadataBuilder().setIndex(INDEX - 100);
        sendToC(older.build(), Optional.of("unreachable"));
        sendToC(microRaft(-1), Optional.of("unreachable"));
        sendToC(microRaft(0), Optional.of("unreachable"));
        setLinks(C, true);

        for (int chunk : new int[] {0, 1, 0, 1, 2}) {
            sendToC(microRaft(chunk), Optional.empty());
        }
        send(C, A, message(MsgAppResp, 2).setIndex(INDEX + 1));

        assertThat(only())
                .extracting(Snapshot::state, Snapshot::bytes, Snapshot::failures, Snapshot::error)
                .containsExactly("finished", 3L * microRaft(0).getSerializedSize(), 0L, Optional.empty());
    }

    @Test
    void shouldCountUploadOnceAtBothEndsWhenItIsRepeated() {
        Message whole = chunk(0).toBuilder()
                .mergeSnapshot(dev.rafthttp.raftpb.Snapshot.newBuilder()
                        .setMetadata(SnapshotMetadata.newBuilder()
                                .setConfState(ConfState.newBuilder().addVoters(1)))
                        .build())
                .build();
        for (int attempt = 0; attempt < 2; attempt++) {
            emit(
                    C,
                    A,
                    new InternalEvent.SnapshotReceived(
                            transfer(false, State.WAITING, CHUNK, Map.of()), whole, Optional.empty()));
        }
        assertThat(only().bytes()).isEqualTo(CHUNK);

        for (int attempt = 0; attempt < 2; attempt++) {
            emit(A, C, new InternalEvent.Posted(new Envelope(C, 0, whole), CHUNK));
            sendToC(whole, Optional.empty());
        }
        assertThat(only().bytes()).isEqualTo(CHUNK + whole.getSerializedSize());
    }

    @Test
    void shouldKeepMatchIndexWhenFollowerRequestsChunk() {
        observer = observer(Optional.of(A));
        commit(0, A, 2, 1, B, C);
        commit(0, A, 2, 701, B);
        // The second byte of the sequence number equals the tag of a chunk request.
        ByteString acknowledgement = ByteString.copyFrom(new byte[] {0x10, (byte) 0x81, 0x22});
        ByteString request = acknowledgement.concat(ByteString.copyFrom(new byte[] {0x22, 0}));

        send(C, A, message(MsgAppResp, 2).setIndex(INDEX).setContext(request));
        assertThat(observer.status().followers().get(1).lagEntries()).contains(700L);

        send(C, A, message(MsgAppResp, 2).setIndex(INDEX).setContext(acknowledgement));
        assertThat(observer.status().followers().get(1).match()).contains(INDEX);
    }
}
