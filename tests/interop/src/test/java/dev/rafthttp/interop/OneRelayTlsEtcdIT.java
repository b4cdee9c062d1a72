package dev.rafthttp.interop;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * One relay in front of the whole cluster, with TLS on both sides, where etcd asks each client for its certificate. How members
 * come and go with TLS is tried by {@link RelayEachTlsEtcdIT}.
 */
@Tag("etcd")
class OneRelayTlsEtcdIT extends LargeInterop {
    OneRelayTlsEtcdIT() {
        super(Topology.Form.ONE_RELAY_TLS);
    }

    @Test
    @Order(30)
    void shouldStayActiveWhenRelaysGetNewCertificates() {
        renewTheCertificatesOfRelays();
    }
}
