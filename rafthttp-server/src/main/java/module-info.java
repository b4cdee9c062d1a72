/** The Jetty-based transport. Start with {@link dev.rafthttp.transport.JettyRaftTransport}. */
module dev.rafthttp.server {
    requires transitive dev.rafthttp.client;
    requires transitive org.eclipse.jetty.ee11.servlet;
    requires org.slf4j;
    requires static com.google.errorprone.annotations;

    exports dev.rafthttp.transport;
}
