/** Faults that a sidecar or relay makes on purpose in the messages that pass. */
@NullMarked
package dev.rafthttp.admin.faults;

import org.jspecify.annotations.NullMarked;
