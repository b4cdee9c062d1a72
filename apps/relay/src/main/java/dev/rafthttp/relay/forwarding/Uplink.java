package dev.rafthttp.relay.forwarding;

import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.raftpb.Message;
import java.util.concurrent.CompletionStage;

/** The way on which the snapshots of the member beside the relay reach another relay as resumable uploads. Any thread. */
public interface Uplink {
    /** The member beside the relay. */
    MemberId sender();

    /** Whether single posts on this way get a checksum. */
    boolean hasChecksums();

    /** As {@code RaftTransport.sendSnapshot}. */
    CompletionStage<Void> send(Message message, SnapshotSource data);
}
