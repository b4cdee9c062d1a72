/** The connections of the Raft node: its session and its snapshot transfers. See docs/reference/session.md. */
@NullMarked
package dev.rafthttp.sidecar.session;

import org.jspecify.annotations.NullMarked;
