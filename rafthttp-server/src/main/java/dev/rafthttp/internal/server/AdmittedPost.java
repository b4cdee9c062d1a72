package dev.rafthttp.internal.server;

import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.peer.Peer;
import java.util.Optional;

/**
 * A post whose headers have passed {@link Admission}. Its message must also be checked, once the body has been read.
 *
 * @param attachment the Raft node that was attached when the request began
 * @param sender empty if the headers do not identify the sender
 * @param quota limits the memory that the request uses
 */
record AdmittedPost(Attachment attachment, Optional<Peer> sender, Quota quota) {}
