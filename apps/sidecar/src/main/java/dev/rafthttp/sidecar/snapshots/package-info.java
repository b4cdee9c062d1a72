/** Transfer and storage of outgoing and incoming snapshot data. */
@NullMarked
package dev.rafthttp.sidecar.snapshots;

import org.jspecify.annotations.NullMarked;
