/** The transport's metrics for Prometheus and Micrometer. */
module dev.rafthttp.metrics {
    requires transitive dev.rafthttp.core;
    requires static io.prometheus.metrics.model;
    requires static micrometer.core;
    requires static com.google.errorprone.annotations;

    exports dev.rafthttp.metrics.export;
}
