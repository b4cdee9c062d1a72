/** The half of the transport that dials: {@link dev.rafthttp.client.PeerManager}. */
module dev.rafthttp.client {
    requires transitive dev.rafthttp.core;
    requires org.eclipse.jetty.client;
    requires org.slf4j;

    exports dev.rafthttp.client;
    exports dev.rafthttp.jetty to
            dev.rafthttp.server;
}
