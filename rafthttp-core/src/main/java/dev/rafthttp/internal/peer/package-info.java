/**
 * The link to one peer. {@link dev.rafthttp.internal.peer.Peer} assembles it, and describes the threading model. I/O,
 * threads and time are injected.
 *
 * <p>Dependencies point one way: {@code dial} attaches streams to a peer, the peer owns the lanes in {@code send} and
 * {@code receive}, and those two share only {@code common}.
 */
@NullMarked
package dev.rafthttp.internal.peer;

import org.jspecify.annotations.NullMarked;
