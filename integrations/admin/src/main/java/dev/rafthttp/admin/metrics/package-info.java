/** The Prometheus endpoint of the sidecar and relay. */
@NullMarked
package dev.rafthttp.admin.metrics;

import org.jspecify.annotations.NullMarked;
