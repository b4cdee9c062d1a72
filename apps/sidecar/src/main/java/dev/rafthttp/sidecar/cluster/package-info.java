/** The page of a cluster whose members run in one process. */
@NullMarked
package dev.rafthttp.sidecar.cluster;

import org.jspecify.annotations.NullMarked;
