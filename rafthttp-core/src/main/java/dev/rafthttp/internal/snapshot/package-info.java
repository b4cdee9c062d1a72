/**
 * Snapshot transfer: queueing, rate limiting and both ends of a resumable upload. HTTP and time are injected, so the
 * same code runs on Jetty and in the simulation.
 */
@NullMarked
package dev.rafthttp.internal.snapshot;

import org.jspecify.annotations.NullMarked;
