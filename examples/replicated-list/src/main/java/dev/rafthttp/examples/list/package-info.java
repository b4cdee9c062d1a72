/** Replicates a list with MicroRaft and the transport. */
@NullMarked
package dev.rafthttp.examples.list;

import org.jspecify.annotations.NullMarked;
