/** Real nodes on other people's Raft libraries, each behind a sidecar. */
@NullMarked
package dev.rafthttp.sidecar.nodes;

import org.jspecify.annotations.NullMarked;
