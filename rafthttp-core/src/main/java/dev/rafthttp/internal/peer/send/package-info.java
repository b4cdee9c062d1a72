/** Writes queued messages to streams and posts, and accounts for each message. */
@NullMarked
package dev.rafthttp.internal.peer.send;

import org.jspecify.annotations.NullMarked;
