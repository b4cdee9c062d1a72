package dev.rafthttp.internal.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MemberAddressesTest {
    private final Set<InetAddress> peers = new HashSet<>();
    private long nanos;
    private final MemberAddresses members = new MemberAddresses(() -> Set.copyOf(peers), () -> nanos);

    @Test
    void shouldFollowAddressesOfPeers() {
        peers.add(socket("10.0.0.1").getAddress());
        assertThat(classify("10.0.0.1").isMember()).isTrue();
        assertThat(classify("10.0.0.2").isMember()).isFalse();

        peers.clear();
        peers.add(socket("10.0.0.2").getAddress());
        nanos += MemberAddresses.REFRESH_INTERVAL.toNanos();

        assertThat(classify("10.0.0.1").isMember()).isFalse();
        assertThat(classify("10.0.0.2").isMember()).isTrue();
    }

    @Test
    void shouldForgetAddressThatStopsPresentingCertificates() {
        members.addCertified(socket("10.0.0.1"));
        members.addCertified(socket("10.0.0.2"));
        nanos += MemberAddresses.CERTIFICATE_MEMORY.toNanos() - 1;
        members.addCertified(socket("10.0.0.2"));
        assertThat(classify("10.0.0.1").isMember()).isTrue();

        nanos++;

        assertThat(classify("10.0.0.1").isMember()).isFalse();
        assertThat(classify("10.0.0.2").isMember()).isTrue();
    }

    @Test
    void shouldGroupOnlyUnknownIpv6AddressesByNetwork() {
        members.addCertified(socket("2001:db8::1"));

        assertThat(classify("2001:db8::2"))
                .isEqualTo(classify("2001:db8::ffff:0:0:3"))
                .isEqualTo(new ClientAddress("2001:db8:0:0::/64", false))
                .isNotEqualTo(classify("2001:db8:0:1::2"));
        assertThat(classify("2001:db8::1")).isEqualTo(new ClientAddress("2001:db8:0:0:0:0:0:1", true));
    }

    private ClientAddress classify(String address) {
        return members.classify(socket(address));
    }

    private static InetSocketAddress socket(String address) {
        return new InetSocketAddress(address, 1);
    }
}
