/** Queues that isolate Raft groups from each other. Shared with the sidecar and its Java client. */
@NullMarked
package dev.rafthttp.internal.queue;

import org.jspecify.annotations.NullMarked;
