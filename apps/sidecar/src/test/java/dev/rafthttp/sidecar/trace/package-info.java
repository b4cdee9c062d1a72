@NullMarked
package dev.rafthttp.sidecar.trace;

import org.jspecify.annotations.NullMarked;
