/** Opens, renews and reopens streams, and falls back to batches where a proxy blocks them. */
@NullMarked
package dev.rafthttp.internal.peer.dial;

import org.jspecify.annotations.NullMarked;
