/** Checks Raft's safety properties in the messages between members. */
module dev.rafthttp.safety {
    requires transitive dev.rafthttp.core;
    requires static com.google.errorprone.annotations;

    exports dev.rafthttp.safety;
}
