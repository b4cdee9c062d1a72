package dev.rafthttp.microraft;

import dev.rafthttp.ClusterId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The builder options that select and configure the library, a sidecar or a custom link. Not thread-safe. */
final class LinkOptions {
    private final ClusterId cluster;
    private final MemberEndpoint local;
    private final List<MemberEndpoint> members;
    private Consumer<JettyRaftTransport.Builder> transportDefaults = options -> {};
    private @Nullable Consumer<JettyRaftTransport.Builder> listen;
    private @Nullable Consumer<JettyRaftTransport.Builder> transport;
    private @Nullable Path uploadDirectory;
    private @Nullable Supplier<SidecarClient.Builder> sidecar;
    private @Nullable URI sidecarAddress;
    private @Nullable Function<RaftCallback, PeerLink> custom;

    /** The member's side of a link. */
    record Owner(RaftCallback callback, Runnable draining, Consumer<RaftTransportException> clientFailed) {}

    LinkOptions(ClusterId cluster, MemberEndpoint local, List<MemberEndpoint> members) {
        this.cluster = cluster;
        this.local = local;
        this.members = members;
    }

    ClusterId cluster() {
        return cluster;
    }

    MemberEndpoint local() {
        return local;
    }

    List<MemberEndpoint> members() {
        return members;
    }

    /** Sets the options that are applied before the application's. */
    void transportDefaults(Consumer<JettyRaftTransport.Builder> options) {
        transportDefaults = options;
    }

    void custom(Function<RaftCallback, PeerLink> factory) {
        custom = factory;
    }

    void listen(String host, int port) {
        listen = options -> options.listen(host, port);
    }

    void transport(Consumer<JettyRaftTransport.Builder> options) {
        transport = transport == null ? options : transport.andThen(options);
    }

    void uploadDirectory(Path directory) {
        uploadDirectory = directory;
    }

    void sidecar(URI address, Consumer<SidecarClient.Builder> options) {
        sidecarAddress = address;
        sidecar = () -> {
            SidecarClient.Builder client = SidecarClient.builder(address, local.id(), cluster);
            options.accept(client);
            return client;
        };
    }

    /** Ignoring the library's options would be unsafe, because they may enable TLS. */
    private void rejectTransportOptions(String alternative) {
        if (listen != null || transport != null || uploadDirectory != null) {
            throw new IllegalArgumentException("listen, transport and uploadDirectory configure the in-process"
                    + " transport, and cannot be combined with " + alternative);
        }
    }

    /** Returns an unstarted link without peers. */
    Link build(Owner owner) {
        if (custom != null) {
            rejectTransportOptions("a custom link");
            if (sidecar != null) {
                throw new IllegalArgumentException("a sidecar cannot be combined with a custom link");
            }
            return new CustomLink(custom.apply(owner.callback));
        }
        if (sidecar != null) {
            rejectTransportOptions(
                    "a sidecar; use the sidecar's options instead, and its dashboard at " + sidecarAddress);
            return SidecarLink.of(sidecar.get(), owner);
        }
        members.forEach(LinkOptions::requireUrl);
        requireUrl(local);
        ChunkReceiver uploads = new ChunkReceiver(uploadDirectory);
        try {
            JettyRaftTransport.Builder options = JettyRaftTransport.builder(local.id(), cluster)
                    .advertisedUrls(local.urls())
                    .snapshotReceiver(uploads);
            transportDefaults.accept(options);
            if (listen == null) {
                local.urls().stream().map(UrlHost::of).forEach(url -> options.listen(url.name(), url.port()));
            } else {
                listen.accept(options);
            }
            if (transport != null) {
                transport.accept(options);
            }
            uploads.limitMemory(TransportInternals.Builder.of(options).memoryLimit());
            return new TransportLink(local.id(), options.build(owner.callback), uploads);
        } catch (Throwable e) {
            uploads.close();
            throw e;
        }
    }

    static void requireUrl(MemberEndpoint member) {
        if (member.urls().isEmpty()) {
            throw new IllegalArgumentException("missing endpoint URL for member " + member);
        }
    }
}
