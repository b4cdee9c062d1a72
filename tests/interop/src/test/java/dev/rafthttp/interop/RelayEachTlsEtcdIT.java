package dev.rafthttp.interop;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A relay beside each member, with TLS from etcd to relay, from relay to relay, and from relay to etcd. Only the scenarios in which
 * connections are made or carry much are repeated with TLS: to the others it makes no difference.
 */
@Tag("etcd")
class RelayEachTlsEtcdIT extends CoreInterop {
    RelayEachTlsEtcdIT() {
        super(Topology.Form.RELAY_EACH_TLS);
    }

    @Test
    @Order(30)
    void shouldStayActiveWhenRelaysGetNewCertificates() {
        renewTheCertificatesOfRelays();
    }
}
