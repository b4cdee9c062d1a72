package dev.rafthttp.sidecarclient;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.log.Failures;

/** The failure of an outbound snapshot, as the type that {@code RaftTransport.sendSnapshot} promises. */
final class SnapshotFailedException extends RaftTransportException {
    SnapshotFailedException(MemberId peer, Throwable cause) {
        super("failed to send a snapshot to member " + peer + ": " + Failures.brief(cause), cause);
    }
}
