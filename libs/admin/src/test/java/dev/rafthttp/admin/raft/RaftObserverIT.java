package dev.rafthttp.admin.raft;

import static dev.rafthttp.raftpb.MessageType.MsgAppResp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeatResp;
import static dev.rafthttp.raftpb.MessageType.MsgPreVote;
import static dev.rafthttp.raftpb.MessageType.MsgPreVoteResp;
import static dev.rafthttp.raftpb.MessageType.MsgProp;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static dev.rafthttp.raftpb.MessageType.MsgVoteResp;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.raft.RaftStatus.Election;
import dev.rafthttp.admin.raft.RaftStatus.Follower;
import dev.rafthttp.admin.raft.RaftStatus.Groups;
import dev.rafthttp.admin.raft.RaftStatus.Lag;
import dev.rafthttp.admin.raft.RaftStatus.Leaderless;
import dev.rafthttp.admin.raft.RaftStatus.Quorum;
import dev.rafthttp.admin.raft.RaftStatus.State;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Measures the observer's allocations. */
class RaftObserverIT extends ObserverFixture {
    @Test
    void shouldNotAllocateWhenObservingHeartbeats() {
        Message heartbeat = message(MsgHeartbeat, 2).setCommit(5).build();
        Message response = message(MsgHeartbeatResp, 2).build();
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long least = Long.MAX_VALUE;
        for (int round = 0; round < 5; round++) {
            pass(100);
            long before = threads.getCurrentThreadAllocatedBytes();
            for (long group = 0; group < 10_000; group++) {
                observer.observe(group, 0xa, 0xb, heartbeat);
                observer.observe(group, 0xb, 0xa, response);
            }
            least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
        }

        assertThat(least).as("bytes for 20,000 messages").isLessThan(1_000);
    }
}
