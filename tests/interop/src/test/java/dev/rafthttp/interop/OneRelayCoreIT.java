package dev.rafthttp.interop;

/** Runs the core scenarios through a single relay. {@link OneRelayEtcdIT} runs the full set in a slower tier. */
class OneRelayCoreIT extends CoreInterop {
    OneRelayCoreIT() {
        super(Topology.Form.ONE_RELAY);
    }
}
