package dev.rafthttp.internal.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.http.ConnectionLimiter.Reason;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.ByteArrayEndPoint;
import org.eclipse.jetty.io.EndPoint;
import org.junit.jupiter.api.Test;

class ConnectionLimiterTest {
    private static final MemberId A = new MemberId(0xa);
    private static final MemberId B = new MemberId(0xb);

    /** Allows 8 unauthenticated connections, 4 per address. */
    private static final AccessLimits LIMITS = new AccessLimits(32, 8, Duration.ofSeconds(10), 0);

    private final AtomicLong nanos = new AtomicLong();
    private final MemberAddresses members = MemberAddresses.none();
    private ConnectionLimiter limiter =
            new ConnectionLimiter(ConnectionLimiter.Limits.of(LIMITS, 0), members, nanos::get);

    /** A fake connection from the given address. */
    private final class FakeConnection extends AbstractConnection {
        private long bytes;

        FakeConnection(String address) {
            super(new FakeEndPoint(address), Runnable::run);
            limiter.onOpened(this);
        }

        @Override
        public void onFillable() {}

        @Override
        public long getBytesIn() {
            return bytes;
        }

        boolean isOpen() {
            return getEndPoint().isOpen();
        }
    }

    private static final class FakeEndPoint extends ByteArrayEndPoint {
        private final SocketAddress address;

        FakeEndPoint(String address) {
            this.address = new InetSocketAddress(address, 1);
        }

        @Override
        public SocketAddress getRemoteSocketAddress() {
            return address;
        }
    }

    private List<FakeConnection> connect(int count, String address) {
        List<FakeConnection> connect = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            connect.add(new FakeConnection(address));
        }
        return connect;
    }

    @Test
    void shouldEvictOldestConnectionAtPerAddressLimit() {
        FakeConnection other = new FakeConnection("10.0.0.2");
        List<FakeConnection> connections = connect(5, "10.0.0.1");

        assertThat(connections).extracting(FakeConnection::isOpen).containsExactly(false, true, true, true, true);
        assertThat(other.isOpen()).isTrue();
        assertThat(limiter.count(Reason.TOO_MANY_FROM_ADDRESS)).isOne();
    }

    @Test
    void shouldLeaveRoomForStreamsWhenManyMembersForwardRequests() {
        limiter = new ConnectionLimiter(
                new ConnectionLimiter.Limits(32, 8, 8, 2, Duration.ofSeconds(10), 0), members, nanos::get);
        for (int i = 0; i < 40; i++) {
            limiter.admitCertified(new MemberId(1 + i / 8), new FakeConnection("10.0.0.1").getEndPoint());
        }

        assertThat(new FakeConnection("10.0.0.1").isOpen()).isTrue();
    }

    @Test
    void shouldEvictOldestConnectionAtUnauthenticatedLimit() {
        List<FakeConnection> connections = new ArrayList<>();
        for (int i = 1; i <= 9; i++) {
            connections.add(new FakeConnection("10.0.0." + i));
        }

        assertThat(connections)
                .extracting(FakeConnection::isOpen)
                .startsWith(false, true)
                .doesNotContainSequence(true, false);
        assertThat(limiter.count(Reason.TOO_MANY)).isOne();
    }

    @Test
    void shouldKeepHandshakesOfMemberAddressWhenFloodHasOneConnectionPerAddress() {
        members.addCertified(new InetSocketAddress("10.0.1.1", 1));
        List<FakeConnection> handshakes = connect(3, "10.0.1.1");

        for (int i = 1; i <= 100; i++) {
            connect(1, "10.0.0." + i);
        }

        assertThat(handshakes).allMatch(FakeConnection::isOpen);
    }

    @Test
    void shouldAdmitNewAddressWhenMemberAddressesHoldAllUnauthenticatedConnections() {
        for (int i = 1; i <= 4; i++) {
            members.addCertified(new InetSocketAddress("10.0.1." + i, 1));
            connect(2, "10.0.1." + i);
        }

        assertThat(new FakeConnection("10.0.0.1").isOpen()).isTrue();
    }

    @Test
    void shouldEvictFromIpv6NetworkAsFromOneAddress() {
        FakeConnection other = new FakeConnection("10.0.0.1");

        for (int i = 1; i <= 100; i++) {
            connect(1, "2001:db8::" + i);
        }

        assertThat(other.isOpen()).isTrue();
    }

    @Test
    void shouldKeepMemberConnectionsDuringFlood() {
        List<FakeConnection> members = connect(4, "10.0.0.1");
        for (FakeConnection each : members) {
            assertThat(limiter.admit(A, each.getEndPoint())).isTrue();
        }

        connect(1000, "10.0.0.1");

        assertThat(members).allMatch(FakeConnection::isOpen);
    }

    @Test
    void shouldAdmitMemberDuringFlood() {
        connect(1000, "10.0.0.1");

        FakeConnection member = new FakeConnection("10.0.0.1");
        assertThat(limiter.admit(A, member.getEndPoint())).isTrue();
        connect(1000, "10.0.0.1");

        assertThat(member.isOpen()).isTrue();
    }

    @Test
    void shouldEvictIdleConnectionAtPerMemberLimit() {
        List<FakeConnection> first = connect(4, "10.0.0.1");
        first.forEach(each -> limiter.admit(A, each.getEndPoint()));
        List<FakeConnection> second = connect(4, "10.0.0.1");
        second.forEach(each -> limiter.admit(A, each.getEndPoint()));

        FakeConnection newest = new FakeConnection("10.0.0.1");
        assertThat(limiter.admit(A, newest.getEndPoint())).isTrue();

        assertThat(first).extracting(FakeConnection::isOpen).containsExactly(false, true, true, true);
        assertThat(second).allMatch(FakeConnection::isOpen);
        assertThat(newest.isOpen()).isTrue();
        assertThat(limiter.admit(B, new FakeConnection("10.0.0.1").getEndPoint()))
                .isTrue();
    }

    @Test
    void shouldCloseConnectionWhenHeadersTimeOut() {
        FakeConnection silent = new FakeConnection("10.0.0.1");
        FakeConnection slow = new FakeConnection("10.0.0.1");
        advance(9);
        slow.bytes++;
        limiter.closeTimedOut();
        assertThat(silent.isOpen()).isTrue();

        advance(1);
        limiter.closeTimedOut();

        assertThat(silent.isOpen()).isFalse();
        assertThat(slow.isOpen()).isFalse();
        assertThat(limiter.count(Reason.SLOW_HEADERS)).isEqualTo(2);
    }

    @Test
    void shouldKeepNewConnectionDuringFloodFromOtherAddresses() {
        FakeConnection member = new FakeConnection("10.0.0.1");

        for (int i = 0; i < 1030; i++) {
            connect(1, "10.0.1." + i % 3);
        }

        assertThat(member.isOpen()).isTrue();
        assertThat(limiter.count(Reason.TOO_MANY)).isEqualTo(1031 - LIMITS.unauthenticatedConnections());
    }

    @Test
    void shouldEvictFromBusiestAddress() {
        List<FakeConnection> few = connect(2, "10.0.0.1");
        List<FakeConnection> most = connect(4, "10.0.0.2");

        List<FakeConnection> latest = connect(3, "10.0.0.3");

        assertThat(most).extracting(FakeConnection::isOpen).containsExactly(false, true, true, true);
        assertThat(few).allMatch(FakeConnection::isOpen);
        assertThat(latest).allMatch(FakeConnection::isOpen);
    }

    @Test
    void shouldNotTimeOutTlsConnectionAfterUpgrade() {
        FakeConnection tls = new FakeConnection("10.0.0.1");
        class Decrypted extends ByteArrayEndPoint implements EndPoint.Wrapper {
            @Override
            public EndPoint unwrap() {
                return tls.getEndPoint();
            }
        }
        AbstractConnection http = new AbstractConnection(new Decrypted(), Runnable::run) {
            @Override
            public void onFillable() {}
        };
        limiter.onOpened(http);

        limiter.onClosed(http);
        advance(10);
        limiter.closeTimedOut();

        assertThat(tls.isOpen()).isTrue();
    }

    private void advance(int seconds) {
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
    }
}
