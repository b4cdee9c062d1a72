package dev.rafthttp.system.contract;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/** The only code that differs between a node that embeds the library and one behind a sidecar. */
enum Form {
    LIBRARY {
        @Override
        Host host(MemberId id, URI url, Path directory) {
            return new Host(
                    (callback, thread, snapshots) -> JettyRaftTransport.builder(id, Sidecars.CLUSTER)
                            .listen(url.getHost(), url.getPort())
                            .groups(true)
                            .unreachableTimeout(Timeouts.LONG)
                            .callbackExecutor(thread)
                            .snapshotReceiver(snapshots)
                            .build(callback),
                    () -> {});
        }
    },
    SIDECAR {
        @Override
        Host host(MemberId id, URI url, Path directory) {
            URI address = FreeUrls.next();
            Sidecar sidecar = startSidecar(id, url, address, directory);
            return new Host(
                    (callback, thread, snapshots) -> SidecarClient.builder(address, id, Sidecars.CLUSTER)
                            .callbackExecutor(thread)
                            .snapshotReceiver(snapshots)
                            .build(callback),
                    sidecar);
        }
    };

    interface Factory {
        RaftTransport build(RaftCallback callback, Executor thread, SnapshotReceiver snapshots);
    }

    /** Where the nodes of one member run, one after the other. */
    record Host(Factory transports, AutoCloseable sidecar) {}

    /** @param url the member's peer URL */
    abstract Host host(MemberId id, URI url, Path directory);

    static Sidecar startSidecar(MemberId id, URI url, URI address, Path directory) {
        SidecarOptions options = new SidecarOptions(
                Sidecars.cluster(id, url, List.of()),
                TransportSettings.DEFAULT.with(builder -> builder.unreachableTimeout(Timeouts.LONG)),
                new ApiSettings(address, Optional.empty(), Optional.empty()),
                directory,
                Storage.NO_QUOTA,
                Duration.ofMillis(500));
        Sidecar sidecar = new Sidecar(options, Instruments.of(Optional.of(id)), System::nanoTime);
        sidecar.start();
        return sidecar;
    }
}
