package dev.rafthttp.interop;

import org.junit.jupiter.api.Tag;

/** Runs all scenarios with one relay per member. */
@Tag("etcd")
class RelayEachEtcdIT extends RelayInterop {
    RelayEachEtcdIT() {
        super(Topology.Form.RELAY_EACH);
    }
}
