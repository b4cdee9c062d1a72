/**
 * Snapshots with data: their queue and rate, and both ends of a resumable upload. No HTTP, and no clock of its own,
 * so the same code runs on Jetty and in the simulation.
 */
@NullMarked
package dev.rafthttp.internal.snapshot;

import org.jspecify.annotations.NullMarked;
