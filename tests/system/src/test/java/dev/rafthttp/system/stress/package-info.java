/** A randomized stress test of the memory bounds of sidecar and relay processes. */
@NullMarked
package dev.rafthttp.system.stress;

import org.jspecify.annotations.NullMarked;
