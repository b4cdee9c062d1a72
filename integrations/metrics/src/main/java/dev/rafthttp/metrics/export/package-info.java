/** What a transport counts, as metrics of Prometheus and of Micrometer. */
@NullMarked
package dev.rafthttp.metrics.export;

import org.jspecify.annotations.NullMarked;
