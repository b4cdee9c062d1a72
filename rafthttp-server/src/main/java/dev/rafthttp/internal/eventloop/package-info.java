/**
 * One selector thread for the transport's ports and an application's own, so that a message needs no thread handoff.
 */
@NullMarked
package dev.rafthttp.internal.eventloop;

import org.jspecify.annotations.NullMarked;
