/** Checks Raft's safety properties in the messages between members. */
module dev.rafthttp.safety {
    requires transitive dev.rafthttp.core;

    exports dev.rafthttp.safety;
}
