package dev.rafthttp.interop;

/** One relay in front of the whole cluster. */
class OneRelayEtcdTest extends RelayInterop {
    OneRelayEtcdTest() {
        super(Topology.Form.ONE_RELAY);
    }
}
