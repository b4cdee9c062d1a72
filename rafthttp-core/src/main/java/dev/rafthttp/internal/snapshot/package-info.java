/**
 * The protocol of a resumable upload, which {@code send} and {@code receive} share. Both are given their HTTP and their
 * time, so the same code runs on Jetty and in the simulation.
 */
@NullMarked
package dev.rafthttp.internal.snapshot;

import org.jspecify.annotations.NullMarked;
