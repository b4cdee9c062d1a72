/** {@code rafthttp status}: prints the cluster status reported by a sidecar or relay. */
@NullMarked
package dev.rafthttp.cli.status;

import org.jspecify.annotations.NullMarked;
