package dev.rafthttp.internal.config;

import dev.rafthttp.RaftCallback;

/**
 * A callback whose {@code report} methods are thread-safe, never block and never call the transport. They are invoked
 * on the thread that detects the event, so no amount of traffic can build up a queue of reports.
 */
public interface NonBlockingCallback extends RaftCallback {}
