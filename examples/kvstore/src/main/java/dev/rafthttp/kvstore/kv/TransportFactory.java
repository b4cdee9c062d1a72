package dev.rafthttp.kvstore.kv;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.spi.TransportListener;
import java.util.List;

/** Makes the transports of the demo's members. */
@FunctionalInterface
public interface TransportFactory {

    /**
     * A transport that is not started yet.
     *
     * @param listeners follow what the transport does
     * @param port where it is to listen, on the loopback address
     */
    RaftTransport create(TransportConfig config, RaftCallback callback, List<TransportListener> listeners, int port);
}
