package dev.rafthttp.internal.server.connector;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.server.connector.ConnectionLimiter.Reason;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.ByteArrayEndPoint;
import org.junit.jupiter.api.Test;

class ConnectionLimiterTest {
    private static final MemberId A = new MemberId(0xa);
    private static final MemberId B = new MemberId(0xb);

    /** Unauthenticated clients may have 8 connections, 4 from one address. */
    private static final AccessLimits LIMITS = new AccessLimits(32, 8, Duration.ofSeconds(10), 0, 0);

    private final AtomicLong nanos = new AtomicLong();
    private final ConnectionLimiter limiter = new ConnectionLimiter(LIMITS, nanos::get);

    /** A connection from an address, without a socket. */
    private final class Guest extends AbstractConnection {
        private long bytes;

        Guest(String address) {
            super(new From(address), Runnable::run);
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

    private static final class From extends ByteArrayEndPoint {
        private final SocketAddress address;

        From(String address) {
            this.address = new InetSocketAddress(address, 1);
        }

        @Override
        public SocketAddress getRemoteSocketAddress() {
            return address;
        }
    }

    private List<Guest> guests(int count, String address) {
        List<Guest> guests = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            guests.add(new Guest(address));
        }
        return guests;
    }

    @Test
    void shouldCloseTheOldestUnauthenticatedConnectionOfAnAddressWhenThereAreTooManyFromIt() {
        Guest other = new Guest("10.0.0.2");
        List<Guest> crowd = guests(5, "10.0.0.1");

        assertThat(crowd).extracting(Guest::isOpen).containsExactly(false, true, true, true, true);
        assertThat(other.isOpen()).isTrue();
        assertThat(limiter.count(Reason.TOO_MANY_FROM_ADDRESS)).isOne();
    }

    @Test
    void shouldCloseTheOldestUnauthenticatedConnectionWhenThereAreTooManyFromAllAddresses() {
        List<Guest> crowd = new ArrayList<>();
        for (int i = 1; i <= 9; i++) {
            crowd.add(new Guest("10.0.0." + i));
        }

        assertThat(crowd).extracting(Guest::isOpen).startsWith(false, true).doesNotContainSequence(true, false);
        assertThat(limiter.count(Reason.TOO_MANY)).isOne();
    }

    @Test
    void shouldKeepTheConnectionsOfMembersWhateverUnauthenticatedClientsOpen() {
        List<Guest> members = guests(4, "10.0.0.1");
        for (Guest each : members) {
            assertThat(limiter.admit(A, each.getEndPoint())).isTrue();
        }

        guests(1000, "10.0.0.1");

        assertThat(members).allMatch(Guest::isOpen);
    }

    @Test
    void shouldLetAMemberInWhileUnauthenticatedClientsHoldAllTheirConnections() {
        guests(1000, "10.0.0.1");

        Guest member = new Guest("10.0.0.1");
        assertThat(limiter.admit(A, member.getEndPoint())).isTrue();
        guests(1000, "10.0.0.1");

        assertThat(member.isOpen()).isTrue();
    }

    @Test
    void shouldCloseAnUnusedConnectionOfAMemberThatHasTooMany() {
        List<Guest> first = guests(4, "10.0.0.1");
        first.forEach(each -> limiter.admit(A, each.getEndPoint()));
        List<Guest> second = guests(4, "10.0.0.1");
        second.forEach(each -> limiter.admit(A, each.getEndPoint()));

        Guest newest = new Guest("10.0.0.1");
        assertThat(limiter.admit(A, newest.getEndPoint())).isTrue();

        assertThat(first).extracting(Guest::isOpen).containsExactly(false, true, true, true);
        assertThat(second).allMatch(Guest::isOpen);
        assertThat(newest.isOpen()).isTrue();
        assertThat(limiter.admit(B, new Guest("10.0.0.1").getEndPoint())).isTrue();
    }

    @Test
    void shouldCloseAConnectionWhoseFirstHeadersDoNotArriveInTime() {
        Guest silent = new Guest("10.0.0.1");
        Guest slow = new Guest("10.0.0.1");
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
    void shouldKeepTheNewConnectionOfAMemberWhenOtherAddressesOpenMany() {
        Guest member = new Guest("10.0.0.1");

        for (int i = 0; i < 1030; i++) {
            guests(1, "10.0.1." + i % 3);
        }

        assertThat(member.isOpen()).isTrue();
        assertThat(limiter.count(Reason.TOO_MANY)).isEqualTo(1031 - LIMITS.unauthenticatedConnections());
    }

    @Test
    void shouldCloseTheOldestOfTheAddressWithTheMostWhenThereAreTooMany() {
        List<Guest> few = guests(2, "10.0.0.1");
        List<Guest> most = guests(4, "10.0.0.2");

        List<Guest> latest = guests(3, "10.0.0.3");

        assertThat(most).extracting(Guest::isOpen).containsExactly(false, true, true, true);
        assertThat(few).allMatch(Guest::isOpen);
        assertThat(latest).allMatch(Guest::isOpen);
    }

    private void advance(int seconds) {
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
    }
}
