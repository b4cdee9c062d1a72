/** Fault injection for messages that pass through a sidecar or relay. */
@NullMarked
package dev.rafthttp.nemesis.faults;

import org.jspecify.annotations.NullMarked;
