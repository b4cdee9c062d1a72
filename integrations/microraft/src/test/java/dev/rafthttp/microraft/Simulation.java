package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.rafthttp.microraft.proto.MessageContext;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftConfig;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;

/** The base of tests that run a {@link SimulatedCluster}. All of their times are virtual. */
abstract class Simulation {
    SimulatedCluster cluster = new SimulatedCluster(3);

    @AfterEach
    void closeCluster() {
        cluster.close();
    }

    void setRoundTripMillis(long millis) {
        cluster.delayMicros = message -> millis * 500;
    }

    void snapshotEvery(int entries) {
        cluster.config =
                RaftConfig.newBuilder().setCommitCountToTakeSnapshot(entries).build();
    }

    /** Returns the exception with which a future fails. */
    Throwable failureOf(CompletableFuture<?> future) {
        return cluster.await(future).handle((result, failure) -> failure).join();
    }

    void assertAllHave(List<String> words) {
        cluster.runUntil(
                () -> cluster.members().stream().allMatch(member -> member.state.words.size() >= words.size()));
        assertThat(cluster.members())
                .allSatisfy(member -> assertThat(member.state.words).isEqualTo(words));
    }

    static MessageContext contextOf(Message message) {
        return assertDoesNotThrow(() -> MessageContext.parseFrom(message.getContext()));
    }

    /** Asks a leader for a membership change, without waiting. */
    static CompletableFuture<?> change(SimulatedCluster.Member leader, long id, MembershipChangeMode mode) {
        return leader.node()
                .changeMembership(
                        MemberEndpoint.of(id),
                        mode,
                        leader.node().getCommittedMembers().getLogIndex());
    }

    /** Makes every leader look like one of version 0.3.0. */
    void removeDigests() {
        cluster.rewriting = message -> message.getType() != MessageType.MsgHeartbeat
                ? message
                : message.toBuilder()
                        .setContext(contextOf(message).toBuilder()
                                .clearFoundersDigest()
                                .build()
                                .toByteString())
                        .build();
    }

    /** Makes every follower request a snapshot like one of version 0.3.0. */
    void sendOneChunkAtATime() {
        cluster.rewriting = message -> {
            if (message.getType() != MessageType.MsgAppResp
                    || !contextOf(message).hasChunkRequest()) {
                return message;
            }
            MessageContext.Builder context = contextOf(message).toBuilder();
            context.getChunkRequestBuilder().clearMaxBytes();
            return message.toBuilder()
                    .setContext(context.build().toByteString())
                    .build();
        };
    }
}
