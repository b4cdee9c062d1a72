/** Counts and logs peer events, and dispatches them to listeners and to Raft. */
@NullMarked
package dev.rafthttp.internal.stats;

import org.jspecify.annotations.NullMarked;
