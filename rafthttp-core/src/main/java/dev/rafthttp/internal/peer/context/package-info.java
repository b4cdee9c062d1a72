/** The environment, event channel and output that a peer passes to its dialers, writers and receivers. */
@NullMarked
package dev.rafthttp.internal.peer.context;

import org.jspecify.annotations.NullMarked;
