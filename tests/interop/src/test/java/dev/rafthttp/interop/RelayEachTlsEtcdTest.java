package dev.rafthttp.interop;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * A relay beside each member, with TLS from etcd to relay, from relay to relay, and from relay to etcd. Only the scenarios in which
 * connections are made or carry much are repeated with TLS: to the others it makes no difference.
 */
class RelayEachTlsEtcdTest extends CoreInterop {
    RelayEachTlsEtcdTest() {
        super(Topology.Form.RELAY_EACH_TLS);
    }

    @BeforeAll
    static void needsNamespaces() {
        String unavailable = Namespaces.unavailable();
        assumeTrue(unavailable.isEmpty(), "SKIPPED: " + unavailable);
    }

    @Test
    @Order(30)
    void shouldStayActiveWhenRelaysGetNewCertificates() {
        renewTheCertificatesOfRelays();
    }
}
