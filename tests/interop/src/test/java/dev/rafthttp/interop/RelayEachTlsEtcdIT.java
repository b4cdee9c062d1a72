package dev.rafthttp.interop;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs scenarios with one relay per member and TLS on every hop. Covers only the scenarios that TLS affects: those that
 * open connections or transfer large amounts of data.
 */
@Tag("etcd")
class RelayEachTlsEtcdIT extends CoreInterop {
    RelayEachTlsEtcdIT() {
        super(Topology.Form.RELAY_EACH_TLS);
    }

    @Test
    @Order(30)
    void shouldKeepPeersActiveWhenRelayCertificatesAreRenewed() {
        renewRelayCertificatesUnderLoad();
    }
}
