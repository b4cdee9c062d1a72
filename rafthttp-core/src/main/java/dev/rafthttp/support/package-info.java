/**
 * Helpers for programs that embed the transport, and that queue or parse Raft messages, log from callbacks, or run
 * servers and clients of their own beside it. Sending and receiving messages needs none of them.
 */
@NullMarked
package dev.rafthttp.support;

import org.jspecify.annotations.NullMarked;
