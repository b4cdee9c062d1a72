package dev.rafthttp.admin.raft;

import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeatResp;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.rafthttp.raftpb.Message;
import java.lang.management.ManagementFactory;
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
