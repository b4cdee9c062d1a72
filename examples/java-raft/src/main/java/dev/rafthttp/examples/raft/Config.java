package dev.rafthttp.examples.raft;

import dev.rafthttp.MemberId;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The settings of one member.
 *
 * @param members the peer URLs of all members, including this one. The members must be the same everywhere and forever
 * @param tick the interval between heartbeats. A follower starts an election after 10 to 19 ticks without one
 * @param snapshotEvery the number of applied entries after which the member takes a snapshot and compacts its log. It
 *     keeps up to half as many, so that a follower that is slightly behind does not need the snapshot
 * @param snapshotEveryBytes the same limit in bytes, because the log is also in the heap
 * @param maxEntriesPerMessage the most entries in a MsgApp, which is also limited to 1 MiB. A follower receives one
 *     MsgApp per round trip, so it catches up under load only if this exceeds the number of concurrent proposals
 */
public record Config(
        MemberId id,
        Map<MemberId, List<URI>> members,
        Duration tick,
        int snapshotEvery,
        long snapshotEveryBytes,
        int maxEntriesPerMessage) {

    /** Sets {@code snapshotEveryBytes} to an eighth of the heap. */
    public Config(
            MemberId id, Map<MemberId, List<URI>> members, Duration tick, int snapshotEvery, int maxEntriesPerMessage) {
        this(id, members, tick, snapshotEvery, Runtime.getRuntime().maxMemory() / 8, maxEntriesPerMessage);
    }
}
