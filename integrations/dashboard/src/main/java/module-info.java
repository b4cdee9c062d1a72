/** The status API, the dashboard, the Raft metrics and the tap for an embedded transport. */
module dev.rafthttp.dashboard {
    requires transitive dev.rafthttp.server;
    requires dev.rafthttp.admin;
    requires org.slf4j;
    requires static com.google.errorprone.annotations;

    exports dev.rafthttp.dashboard;

    opens dev.rafthttp.dashboard to
            com.google.gson;
}
