package dev.rafthttp.system.clients;

import static java.util.concurrent.TimeUnit.MINUTES;

import com.google.protobuf.ByteString;
import dev.rafthttp.junit.RaftRelay;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.RaftGroup;
import dev.rafthttp.microraft.PeerLink;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the nemesis against MicroRaft, through the JUnit extension. */
@Tag("nodes")
@Timeout(value = 15, unit = MINUTES)
class MicroRaftNemesisIT {
    @RegisterExtension
    static final RaftRelay RELAY = RaftRelay.between("a", "b", "c");

    @Test
    void shouldRaiseNoAlarm() throws Exception {
        RaftGroup group = RaftGroup.of(RELAY.cluster(), RELAY.ids());
        List<KvNode> nodes = RELAY.members().stream()
                .map(name -> KvNode.inMemory(
                        group,
                        RELAY.id(name),
                        member -> member.link(callback -> PeerLink.of(RELAY.transport(name, callback)))))
                .toList();
        try {
            nodes.forEach(KvNode::start);

            EtcdNemesisIT.runWhileWriting(RELAY, nodes, node -> {
                node.put("key", ByteString.copyFromUtf8("value"));
            });
        } finally {
            nodes.forEach(KvNode::close);
        }
    }
}
