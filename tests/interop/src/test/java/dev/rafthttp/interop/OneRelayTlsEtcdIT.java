package dev.rafthttp.interop;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs scenarios through a single relay with mutual TLS on both sides. {@link RelayEachTlsEtcdIT} covers membership
 * changes with TLS.
 */
@Tag("etcd")
class OneRelayTlsEtcdIT extends LargeInterop {
    OneRelayTlsEtcdIT() {
        super(Topology.Form.ONE_RELAY_TLS);
    }

    @Test
    @Order(30)
    void shouldKeepPeersActiveWhenRelayCertificatesAreRenewed() {
        renewRelayCertificatesUnderLoad();
    }
}
