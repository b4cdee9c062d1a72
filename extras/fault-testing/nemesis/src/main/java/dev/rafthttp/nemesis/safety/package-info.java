/** Checks Raft's safety properties in the messages that pass through a sidecar or relay. */
@NullMarked
package dev.rafthttp.nemesis.safety;

import org.jspecify.annotations.NullMarked;
