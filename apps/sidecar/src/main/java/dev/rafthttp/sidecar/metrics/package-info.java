/** What sidecar and relay tell Prometheus. */
@NullMarked
package dev.rafthttp.sidecar.metrics;

import org.jspecify.annotations.NullMarked;
