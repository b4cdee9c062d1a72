/** Counts a peer's messages, round trips and snapshot bytes for its status. */
@NullMarked
package dev.rafthttp.internal.stats;

import org.jspecify.annotations.NullMarked;
