/** Injects faults into Docker Compose clusters and verifies that no acknowledged write is lost. */
@NullMarked
package dev.rafthttp.chaos;

import org.jspecify.annotations.NullMarked;
