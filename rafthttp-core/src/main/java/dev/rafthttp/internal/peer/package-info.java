/**
 * The link to one peer: lanes, queues, writers, readers and dialers. I/O, threads and time are injected. See {@link
 * dev.rafthttp.internal.peer.Peer} for the threading model.
 */
@NullMarked
package dev.rafthttp.internal.peer;

import org.jspecify.annotations.NullMarked;
