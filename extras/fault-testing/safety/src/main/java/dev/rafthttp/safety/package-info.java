/** Checks Raft's safety properties in the messages that members send to each other. */
@NullMarked
package dev.rafthttp.safety;

import org.jspecify.annotations.NullMarked;
