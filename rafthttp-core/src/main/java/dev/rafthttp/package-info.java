/** The interfaces between a Raft node and the transport, and the transport's settings and status. */
@NullMarked
package dev.rafthttp;

import org.jspecify.annotations.NullMarked;
