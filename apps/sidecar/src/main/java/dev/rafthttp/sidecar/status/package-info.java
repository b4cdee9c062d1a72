/** The sidecar's status document and metrics. */
@NullMarked
package dev.rafthttp.sidecar.status;

import org.jspecify.annotations.NullMarked;
