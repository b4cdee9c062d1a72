@NullMarked
package dev.rafthttp.sidecar.faults;

import org.jspecify.annotations.NullMarked;
