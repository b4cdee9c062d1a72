/** JUnit helpers that inject network faults into a Raft cluster and check its safety properties. */
@NullMarked
package dev.rafthttp.junit;

import org.jspecify.annotations.NullMarked;
