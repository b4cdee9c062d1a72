/** Prometheus and Micrometer exporters for transport metrics. */
@NullMarked
package dev.rafthttp.metrics.export;

import org.jspecify.annotations.NullMarked;
