package dev.rafthttp.interop;

import org.junit.jupiter.api.Tag;

/** Runs all scenarios through a single relay. */
@Tag("etcd")
class OneRelayEtcdIT extends RelayInterop {
    OneRelayEtcdIT() {
        super(Topology.Form.ONE_RELAY);
    }
}
