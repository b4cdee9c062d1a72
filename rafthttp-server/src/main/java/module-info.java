/** The whole transport, which dials and listens: {@link dev.rafthttp.internal.server.ListeningTransport}. */
module dev.rafthttp.server {
    requires transitive dev.rafthttp.client;
    requires transitive org.eclipse.jetty.ee11.servlet;
    requires org.slf4j;

    exports dev.rafthttp.transport;
}
