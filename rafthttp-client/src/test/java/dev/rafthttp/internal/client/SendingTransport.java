package dev.rafthttp.internal.client;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.config.TransportHooks;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.spi.TransportListener;
import java.util.List;

/** A client-only transport that starts and closes its own runtime. */
final class SendingTransport extends PeerManager {
    private final TransportRuntime runtime;

    SendingTransport(TransportConfig config, RaftCallback callback) {
        this(config, callback, TransportListener.NONE);
    }

    SendingTransport(TransportConfig config, RaftCallback callback, TransportListener listener) {
        this(new TransportRuntime(config, callback, List.of(listener), TransportHooks.NONE));
    }

    private SendingTransport(TransportRuntime runtime) {
        super(runtime);
        this.runtime = runtime;
    }

    @Override
    public void start() {
        runtime.start();
        super.start();
    }

    @Override
    protected void shutDown() {
        super.shutDown();
        runtime.close();
    }
}
