/** Decodes and acknowledges inbound streams, validates messages, and delivers them to Raft. */
@NullMarked
package dev.rafthttp.internal.peer.receive;

import org.jspecify.annotations.NullMarked;
