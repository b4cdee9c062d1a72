/** The transport's API, Raft's messages, and everything that needs no HTTP library. */
module dev.rafthttp.core {
    requires transitive com.google.protobuf;
    requires transitive org.jspecify;
    requires java.naming;
    requires org.jctools.core;
    requires org.slf4j;
    requires static jdk.management;

    exports dev.rafthttp;
    exports dev.rafthttp.error;
    exports dev.rafthttp.member;
    exports dev.rafthttp.metrics;
    exports dev.rafthttp.raftpb;
    exports dev.rafthttp.store;
    exports dev.rafthttp.tls;
    exports dev.rafthttp.codec to
            dev.rafthttp.client,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.coupling to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.inbound to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.ledger to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.outbound to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.peer to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.queue to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.runtime to
            dev.rafthttp.client,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.snapshot to
            dev.rafthttp.client,
            dev.rafthttp.server;
}
