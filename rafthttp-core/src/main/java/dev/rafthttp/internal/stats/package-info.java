/** Where the events of a peer are counted, logged, passed to listeners and reported to Raft. */
@NullMarked
package dev.rafthttp.internal.stats;

import org.jspecify.annotations.NullMarked;
