package dev.rafthttp.interop;

import org.junit.jupiter.api.Tag;

/** A relay beside each member. */
@Tag("etcd")
class RelayEachEtcdIT extends RelayInterop {
    RelayEachEtcdIT() {
        super(Topology.Form.RELAY_EACH);
    }
}
