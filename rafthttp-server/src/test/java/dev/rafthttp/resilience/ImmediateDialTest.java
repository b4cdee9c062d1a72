package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.transport.fixture.TestMember;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the dials that wait for no backoff. Member a's timer is blocked, so no other dial can occur. */
class ImmediateDialTest {
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final CompletableFuture<Void> finished = new CompletableFuture<>();
    private final List<Boolean> startedAsRemote = new CopyOnWriteArrayList<>();
    private final TestMember a = new TestMember(1, this::respond, builder -> builder.scheduler(timer));
    private final TestMember b =
            new TestMember(2, (lane, message) -> {}, builder -> builder.listener(id -> this::recordStart));

    private void respond(Lane lane, Message message) {
        a.transport().send(TestMember.message(MessageType.MsgVoteResp, 1, 2, 0));
    }

    private void recordStart(PeerEvent event) {
        if (event instanceof PeerEvent.Started started) {
            startedAsRemote.add(started.status().get().remote());
        }
    }

    @BeforeEach
    void blockTimer() {
        timer.execute(finished::join);
    }

    @AfterEach
    void close() {
        finished.complete(null);
        a.close();
        b.close();
        timer.shutdown();
    }

    private static LaneStatus lane(TestMember from, TestMember to, Lane lane) {
        return Objects.requireNonNull(from.statusOf(to.id()).lanes().get(lane));
    }

    private static void awaitStreams(TestMember from, TestMember to) {
        await().until(() -> from.isAttached(to.id(), Lane.MSGAPP) && from.isAttached(to.id(), Lane.MESSAGE));
    }

    /** Lets a's first dials fail, and then attaches a node to b. */
    private void dialBeforeNodeAttaches() {
        TransportInternals.of(b.transport()).peers().replaceNode(null);
        a.addPeer(b, b.url());
        await().until(() -> lane(a, b, Lane.MSGAPP).lastFailure().isPresent()
                && lane(a, b, Lane.MESSAGE).lastFailure().isPresent());
        TransportInternals.of(b.transport()).peers().replaceNode(PeerFixture.node(new RecordingCallback()));
    }

    @Test
    void shouldDialWhenPeerSendsItsFirstRequest() {
        dialBeforeNodeAttaches();

        b.addPeer(a, a.url());

        awaitStreams(a, b);
    }

    @Test
    void shouldDialAndKeepResponseWhenNewNodeSendsOnOldStream() {
        b.addPeer(a, a.url());
        awaitStreams(b, a);
        dialBeforeNodeAttaches();

        b.transport().send(TestMember.message(MessageType.MsgVote, 2, 1, 0));

        awaitStreams(a, b);
        await().until(() -> lane(a, b, Lane.MESSAGE).delivered() == 1);
    }

    @Test
    void shouldKeepStreamsAndDialWhenRemoteBecomesPeer() {
        a.addPeer(b, b.url());
        awaitStreams(a, b);
        assertThat(b.statusOf(a.id()).remote()).isTrue();

        b.addPeer(a, a.url());
        awaitStreams(b, a);
        a.transport().send(TestMember.message(MessageType.MsgApp, 1, 2, 0));

        await().until(() -> lane(a, b, Lane.MSGAPP).delivered() == 1);
        assertThat(lane(a, b, Lane.MSGAPP).lastFailure()).isEmpty();
        assertThat(startedAsRemote).containsExactly(true, false);
    }
}
