/** What an unauthenticated client may do to a sidecar, each in a process of its own. */
@NullMarked
package dev.rafthttp.bench.attack;

import org.jspecify.annotations.NullMarked;
