/** Receives snapshots into files, and passes them to the node. */
@NullMarked
package dev.rafthttp.internal.snapshot.receive;

import org.jspecify.annotations.NullMarked;
