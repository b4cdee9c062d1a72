/** The options for experiments with a cluster. */
@NullMarked
package dev.rafthttp.sidecar.experiment;

import org.jspecify.annotations.NullMarked;
