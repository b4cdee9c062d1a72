package dev.rafthttp.interop;

import org.junit.jupiter.api.Tag;

/** One relay in front of the whole cluster. */
@Tag("etcd")
class OneRelayEtcdIT extends RelayInterop {
    OneRelayEtcdIT() {
        super(Topology.Form.ONE_RELAY);
    }
}
