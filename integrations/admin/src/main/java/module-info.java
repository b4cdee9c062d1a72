// The HTTP API behind dev.rafthttp.dashboard. It has no public API, and is open so that Gson can read its records.
open module dev.rafthttp.admin {
    requires transitive dev.rafthttp.metrics;
    requires transitive dev.rafthttp.server;
    requires transitive io.prometheus.metrics.model;
    requires com.google.gson;
    requires io.prometheus.metrics.core;
    requires io.prometheus.writer.text;
    requires org.eclipse.jetty.client;
    requires org.slf4j;
    requires static com.google.errorprone.annotations;
    requires static com.google.protobuf.util;
    requires static io.prometheus.metrics.instrumentation.jvm;

    exports dev.rafthttp.admin.api to
            dev.rafthttp.dashboard;
    exports dev.rafthttp.admin.config to
            dev.rafthttp.dashboard;
    exports dev.rafthttp.admin.diagnosis to
            dev.rafthttp.dashboard;
    exports dev.rafthttp.admin.events to
            dev.rafthttp.dashboard;
    exports dev.rafthttp.admin.extension to
            dev.rafthttp.dashboard;
    exports dev.rafthttp.admin.http to
            dev.rafthttp.dashboard;
    exports dev.rafthttp.admin.json to
            dev.rafthttp.dashboard;
    exports dev.rafthttp.admin.member to
            dev.rafthttp.dashboard;
    exports dev.rafthttp.admin.metrics to
            dev.rafthttp.dashboard;
    exports dev.rafthttp.admin.raft to
            dev.rafthttp.dashboard;
    exports dev.rafthttp.admin.tap to
            dev.rafthttp.dashboard;
}
