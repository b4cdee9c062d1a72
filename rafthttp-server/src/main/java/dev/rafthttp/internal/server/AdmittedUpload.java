package dev.rafthttp.internal.server;

import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.Peer;

/**
 * A request under {@code /raft/snapshot/uploads} that has passed {@link Admission}.
 *
 * @param id the upload's ID, or an empty string if the request offers a new upload
 * @param quota limits the memory that the request uses
 */
record AdmittedUpload(Peer sender, String id, Quota quota) {}
