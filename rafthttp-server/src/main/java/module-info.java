/** The Jetty-based transport. Start with {@link dev.rafthttp.transport.JettyRaftTransport}. */
module dev.rafthttp.server {
    requires transitive dev.rafthttp.client;
    requires transitive org.eclipse.jetty.ee11.servlet;
    requires org.slf4j;
    requires static com.google.errorprone.annotations;

    exports dev.rafthttp.transport;
    exports dev.rafthttp.internal.http to
            dev.rafthttp.admin;
    exports dev.rafthttp.internal.server to
            dev.rafthttp.admin,
            dev.rafthttp.dashboard,
            dev.rafthttp.microraft;
}
