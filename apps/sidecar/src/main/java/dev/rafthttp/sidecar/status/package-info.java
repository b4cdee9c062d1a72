/** The status document of a sidecar. */
@NullMarked
package dev.rafthttp.sidecar.status;

import org.jspecify.annotations.NullMarked;
