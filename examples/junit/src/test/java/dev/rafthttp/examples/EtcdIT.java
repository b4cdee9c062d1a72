package dev.rafthttp.examples;

import static dev.rafthttp.junit.Fault.drop;
import static dev.rafthttp.raftpb.MessageType.MsgVote;

import dev.rafthttp.junit.RaftRelay;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class EtcdIT {
    @RegisterExtension
    static final RaftRelay RELAY = RaftRelay.between("a", "b", "c");

    @BeforeAll
    static void startMembers(@TempDir Path directory) throws IOException {
        for (String member : RELAY.members()) {
            RELAY.startEtcd(member, directory);
        }
    }

    @Test
    void shouldElectNewLeaderWhenLeaderMessagesAreDropped() {
        String leader = RELAY.leader();
        RELAY.make(drop().from(leader));

        RELAY.awaitMessage(MsgVote);
        RELAY.leaderOtherThan(leader);
    }
}
