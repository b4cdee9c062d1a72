package dev.rafthttp.interop;

/** The core scenarios with one relay in front of the whole cluster. {@link OneRelayEtcdIT} has all of them, in a later tier. */
class OneRelayCoreIT extends CoreInterop {
    OneRelayCoreIT() {
        super(Topology.Form.ONE_RELAY);
    }
}
