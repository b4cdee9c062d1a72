/** Connects a Raft node to its sidecar. */
module dev.rafthttp.sidecarclient {
    requires transitive dev.rafthttp.core;
    requires dev.rafthttp.session;
    requires org.slf4j;
    requires static com.google.errorprone.annotations;

    exports dev.rafthttp.sidecarclient;
}
