/** The outbound half of the transport. It has no public API; use {@code dev.rafthttp.server}. */
module dev.rafthttp.client {
    requires transitive dev.rafthttp.core;
    requires org.eclipse.jetty.client;
    requires org.slf4j;
    requires static com.google.errorprone.annotations;

    exports dev.rafthttp.internal.client to
            dev.rafthttp.server;
    exports dev.rafthttp.internal.jetty to
            dev.rafthttp.admin,
            dev.rafthttp.dashboard,
            dev.rafthttp.server;
}
