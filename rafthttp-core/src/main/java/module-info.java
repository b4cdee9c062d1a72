/**
 * The transport API, the Raft message types, and the parts of the implementation that do not depend on an HTTP library.
 */
module dev.rafthttp.core {
    requires transitive com.google.protobuf;
    requires transitive org.jspecify;
    requires com.dynatrace.hash4j;
    requires java.naming;
    requires org.jctools.core;
    requires org.slf4j;
    requires static com.google.errorprone.annotations;
    requires static jdk.management;

    exports dev.rafthttp;
    exports dev.rafthttp.raftpb;
    exports dev.rafthttp.spi;
    exports dev.rafthttp.tls;
    exports dev.rafthttp.internal.certificate to
            dev.rafthttp.client;
    exports dev.rafthttp.internal.codec to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.internal.concurrent to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.microraft,
            dev.rafthttp.microraft.store,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.internal.config to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.dashboard,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.internal.error to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.internal.events to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.dashboard,
            dev.rafthttp.server;
    exports dev.rafthttp.internal.health to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.internal.io to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.microraft,
            dev.rafthttp.microraft.store;
    exports dev.rafthttp.internal.log to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.dashboard,
            dev.rafthttp.microraft,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.internal.memory to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.dashboard,
            dev.rafthttp.microraft,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.internal.net to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.dashboard,
            dev.rafthttp.microraft,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.internal.node to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.dashboard,
            dev.rafthttp.microraft,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.internal.peer to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.internal.peer.context to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.internal.peer.dial to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.internal.peer.receive to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.internal.peer.send to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.internal.protocol to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.internal.snapshot to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.internal.snapshot.receive to
            dev.rafthttp.admin,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.internal.snapshot.send to
            dev.rafthttp.client,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
    exports dev.rafthttp.internal.stats to
            dev.rafthttp.client,
            dev.rafthttp.server;
    exports dev.rafthttp.internal.tls to
            dev.rafthttp.admin,
            dev.rafthttp.client,
            dev.rafthttp.dashboard,
            dev.rafthttp.server,
            dev.rafthttp.sidecarclient;
}
