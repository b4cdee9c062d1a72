/** {@code rafthttp status}: prints the state of a cluster as a sidecar or relay sees it. */
@NullMarked
package dev.rafthttp.cli.status;

import org.jspecify.annotations.NullMarked;
