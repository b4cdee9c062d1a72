package dev.rafthttp.internal.config;

import dev.rafthttp.RaftCallback;

/**
 * A callback whose {@code report} methods are thread-safe, never block and never call the transport. These methods are
 * invoked directly on the thread that detects the event, so reports never accumulate in a queue.
 */
public interface NonBlockingCallback extends RaftCallback {}
