/**
 * The protocol of a resumable upload, which {@code send} and {@code receive} share. Neither uses an HTTP library or the
 * system clock for its timers, so the same code runs on Jetty and in the simulation.
 */
@NullMarked
package dev.rafthttp.internal.snapshot;

import org.jspecify.annotations.NullMarked;
