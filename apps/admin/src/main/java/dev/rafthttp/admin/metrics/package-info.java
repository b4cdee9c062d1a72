/** What sidecar and relay tell Prometheus. */
@NullMarked
package dev.rafthttp.admin.metrics;

import org.jspecify.annotations.NullMarked;
