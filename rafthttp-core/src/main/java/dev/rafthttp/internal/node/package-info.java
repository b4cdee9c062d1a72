/** The interface to the local Raft node, and how calls reach it. */
@NullMarked
package dev.rafthttp.internal.node;

import org.jspecify.annotations.NullMarked;
