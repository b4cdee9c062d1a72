/** A small Raft on the transport. Start reading at {@link dev.rafthttp.examples.raft.RaftNode}. */
@NullMarked
package dev.rafthttp.examples.raft;

import org.jspecify.annotations.NullMarked;
