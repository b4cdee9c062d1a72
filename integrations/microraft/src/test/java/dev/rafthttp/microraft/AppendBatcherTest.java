package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AppendBatcherTest {
    private final ManualCluster cluster = ManualCluster.batching();

    @BeforeEach
    void elect() {
        cluster.electFirstMember();
        cluster.delivered.clear();
    }

    @Test
    void shouldSendQueuedWritesInOneAppend() {
        List<CompletableFuture<?>> writes = write(10);
        cluster.runUntilIdle();

        assertThat(writes).allMatch(CompletableFuture::isDone);
        assertThat(toMember2()).extracting(Message::getEntriesCount).startsWith(10);
    }

    @Test
    void shouldReplaceAnnouncementOfCommitWhenWriteFollows() {
        write(1).get(0).thenRun(() -> write(1));
        cluster.losingMessages.add(MemberEndpoint.of(3));
        cluster.runUntilIdle();

        assertThat(toMember2()).extracting(Message::getEntriesCount).containsExactly(1, 1, 0);
    }

    @Test
    void shouldSendDelayedAppendBeforeOtherMessage() {
        cluster.node(1).transferLeadership(MemberEndpoint.of(2));
        cluster.runUntilIdle();

        assertThat(toMember2())
                .extracting(Message::getType)
                .startsWith(MessageType.MsgHeartbeat, MessageType.MsgTimeoutNow);
    }

    /** MicroRaft's own append has only an entry that the leader has flushed. */
    @Test
    void shouldFlushAddedEntriesWhenQuorumNeedsLeadersCopy() {
        cluster.losingMessages.addAll(ManualCluster.MEMBERS);
        write(1);
        cluster.runUntilIdle();
        cluster.losingMessages.remove(MemberEndpoint.of(1));
        cluster.losingMessages.remove(MemberEndpoint.of(2));

        cluster.execute(() -> {
            cluster.node(1)
                    .state()
                    .leaderState()
                    .getFollowerState(MemberEndpoint.of(2))
                    .resetRequestBackoff();
            cluster.node(1).broadcastAppendEntriesRequest();
        });
        List<CompletableFuture<?>> writes = write(3);
        cluster.runUntilIdle();

        assertThat(toMember2()).extracting(Message::getEntriesCount).startsWith(4);
        assertThat(writes).allMatch(CompletableFuture::isDone);
    }

    private List<CompletableFuture<?>> write(int count) {
        return Stream.<CompletableFuture<?>>generate(() -> cluster.node(1).replicate("x"))
                .limit(count)
                .toList();
    }

    private List<Message> toMember2() {
        return cluster.delivered.stream()
                .filter(message -> message.getTo() == 2)
                .toList();
    }
}
