package dev.rafthttp.interop;

import org.junit.jupiter.api.Tag;

/** The reference: what holds without a relay. */
@Tag("etcd")
class DirectEtcdIT extends EtcdInterop {
    DirectEtcdIT() {
        super(Topology.Form.DIRECT);
    }
}
