/** The frames that a Raft node and its sidecar exchange, generated from {@code session.proto}. */
module dev.rafthttp.session {
    requires transitive com.google.protobuf;

    exports dev.rafthttp.session;
}
