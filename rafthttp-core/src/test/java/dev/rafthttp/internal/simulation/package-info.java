/**
 * Deterministic single-threaded simulation of three to five members, using real peers over a simulated network and
 * clock. Start with {@link dev.rafthttp.internal.simulation.Simulation}, and see docs/adr/0014.
 */
@NullMarked
package dev.rafthttp.internal.simulation;

import org.jspecify.annotations.NullMarked;
