/**
 * Three to five members with real links, over a simulated network and clock, on one thread, from a seed; docs/adr/0014.
 * {@link dev.rafthttp.internal.simulation.Simulation} is the place to begin.
 */
@NullMarked
package dev.rafthttp.internal.simulation;

import org.jspecify.annotations.NullMarked;
