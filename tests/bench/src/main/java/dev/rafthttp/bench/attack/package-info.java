/** What a stranger may do to a sidecar, each in a process of its own. */
@NullMarked
package dev.rafthttp.bench.attack;

import org.jspecify.annotations.NullMarked;
