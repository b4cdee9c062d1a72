@NullMarked
package dev.rafthttp.sidecar.cluster;

import org.jspecify.annotations.NullMarked;
