package dev.rafthttp.interop;

/** The reference: what holds without a relay. */
class DirectEtcdTest extends EtcdInterop {
    DirectEtcdTest() {
        super(Topology.Form.DIRECT);
    }
}
