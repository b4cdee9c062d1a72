package dev.rafthttp.bench.failover;

import dev.rafthttp.bench.writes.GoStore;
import dev.rafthttp.bench.writes.LogLocation;
import dev.rafthttp.bench.writes.StoreKind;
import dev.rafthttp.testkit.ChildProcess;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.util.List;

/** {@code examples/etcd-raft} behind sidecars, without TLS like the other clusters. */
final class SidecarCluster extends HttpCluster {
    private final GoStore store;
    private final boolean failsWithSidecar;

    SidecarCluster(Path launcher, boolean failsWithSidecar) {
        this.store = new GoStore(StoreKind.GO_SIDECAR, LogLocation.DISK, 1, launcher, null, false);
        this.failsWithSidecar = failsWithSidecar;
    }

    @Override
    int awaitLeader() {
        return store.awaitLeader();
    }

    @Override
    HttpRequest.Builder write(int member) {
        return HttpRequest.newBuilder(store.clientUrl(member).resolve("/kv/key"))
                .PUT(BodyPublishers.ofString("value"));
    }

    @Override
    List<ChildProcess> processesOf(int member) {
        return failsWithSidecar ? List.of(store.sidecar(member), store.node(member)) : List.of(store.node(member));
    }

    @Override
    void restart(int member) {
        if (failsWithSidecar) {
            store.restartSidecar(member);
        }
        store.restartNode(member);
    }

    @Override
    public void close() {
        store.close();
    }
}
