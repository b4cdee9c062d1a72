/** A JUnit extension that injects network faults into a Raft cluster and checks its safety properties. */
@NullMarked
package dev.rafthttp.junit;

import org.jspecify.annotations.NullMarked;
