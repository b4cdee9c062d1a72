package dev.rafthttp.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.junit.RaftRelay;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.RaftGroup;
import dev.rafthttp.microraft.PeerLink;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class MicroRaftTest {
    @RegisterExtension
    static final RaftRelay RELAY = RaftRelay.between("a", "b", "c");

    static final Map<String, KvNode> MEMBERS = new HashMap<>();

    @BeforeAll
    static void startMembers() {
        RaftGroup group = RaftGroup.of(RELAY.cluster(), RELAY.ids());
        for (String name : RELAY.members()) {
            KvNode node = KvNode.inMemory(
                    group,
                    RELAY.id(name),
                    member -> member.link(callback -> PeerLink.of(RELAY.transport(name, callback))));
            MEMBERS.put(name, node);
        }
        MEMBERS.values().forEach(KvNode::start);
    }

    @AfterAll
    static void stopMembers() {
        MEMBERS.values().forEach(KvNode::close);
    }

    @Test
    void shouldAcceptWritesWhenLeaderIsIsolated() {
        String leader = RELAY.leader();
        RELAY.isolate(leader);

        // Retry, because leadership may change again before the write is committed.
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            KvNode next = MEMBERS.get(RELAY.leaderOtherThan(leader));
            assertThat(next.put("key", ByteString.copyFromUtf8("value"))).succeedsWithin(Duration.ofSeconds(5));
        });
    }
}
