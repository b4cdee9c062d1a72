/** The Java client for the sidecar's HTTP API. */
module dev.rafthttp.sidecarclient {
    requires transitive dev.rafthttp.core;
    requires com.google.gson;
    requires transitive org.eclipse.jetty.client;
    requires org.slf4j;

    exports dev.rafthttp.sidecarclient;
}
