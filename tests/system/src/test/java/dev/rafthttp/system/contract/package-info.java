/** Checks a node against the client contract of docs/reference/session.md, with a simulated sidecar and peers. */
@NullMarked
package dev.rafthttp.system.contract;

import org.jspecify.annotations.NullMarked;
