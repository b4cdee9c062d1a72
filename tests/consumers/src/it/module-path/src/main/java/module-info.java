module example {
    requires dev.rafthttp.dashboard;
    requires dev.rafthttp.metrics;
    requires dev.rafthttp.microraft;
    requires dev.rafthttp.microraft.store;
    requires dev.rafthttp.safety;
    requires dev.rafthttp.server;
    requires dev.rafthttp.sidecarclient;
}
