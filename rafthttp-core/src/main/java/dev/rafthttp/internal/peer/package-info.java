/** The link to one peer: lanes, queues, writers, readers and dialers. It has no I/O, no thread and no clock of its own; {@link dev.rafthttp.internal.peer.Peer} explains who owns what. */
@NullMarked
package dev.rafthttp.internal.peer;

import org.jspecify.annotations.NullMarked;
