/**
 * The link to one peer. {@link dev.rafthttp.internal.peer.Peer} assembles it, and describes the threading model. I/O,
 * threads and time are injected.
 *
 * <p>Dependencies point one way: the peer creates the dialers in {@code dial} and the lanes in {@code send} and
 * {@code receive}. The dialers use the lanes, and the two directions share only {@code context}.
 */
@NullMarked
package dev.rafthttp.internal.peer;

import org.jspecify.annotations.NullMarked;
