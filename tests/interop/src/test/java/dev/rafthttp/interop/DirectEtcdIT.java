package dev.rafthttp.interop;

import org.junit.jupiter.api.Tag;

/** Runs the scenarios without a relay, as a baseline. */
@Tag("etcd")
class DirectEtcdIT extends EtcdInterop {
    DirectEtcdIT() {
        super(Topology.Form.DIRECT);
    }
}
