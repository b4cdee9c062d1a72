package dev.rafthttp.internal.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The addresses from which members connect: those of the peers' URLs, and those that recently presented an accepted
 * client certificate. The second kind covers members behind NAT, and hosts with several interfaces.
 *
 * <p>Thread-safe; no method blocks. State is guarded by this object's monitor.
 */
public final class MemberAddresses {
    /** Long enough for a member's host to reboot. A running member renews it with every probe. */
    static final Duration CERTIFICATE_MEMORY = Duration.ofHours(1);

    /** How long the peers' addresses are reused. A flood must not cause a scan of all peers per connection. */
    static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);

    private static final int MAX_CERTIFIED = 1024;

    private final Supplier<Set<InetAddress>> peerAddresses;
    private final LongSupplier nanoTime;

    /** When each address last presented a certificate, oldest first. */
    @GuardedBy("this") private final Map<InetAddress, Long> certified = new LinkedHashMap<>();

    @GuardedBy("this") private Set<InetAddress> ofPeers = Set.of();

    @GuardedBy("this") private long nextRefreshNanos;

    /** @param peerAddresses returns the addresses of the peers' URLs without blocking */
    public MemberAddresses(Supplier<Set<InetAddress>> peerAddresses, LongSupplier nanoTime) {
        this.peerAddresses = peerAddresses;
        this.nanoTime = nanoTime;
        this.nextRefreshNanos = nanoTime.getAsLong();
    }

    /** Returns an instance for a port that members do not use. */
    public static MemberAddresses none() {
        return new MemberAddresses(Set::of, System::nanoTime);
    }

    /** Records that a client has presented an accepted certificate. */
    public synchronized void addCertified(SocketAddress remote) {
        if (remote instanceof InetSocketAddress inet) {
            certified.remove(inet.getAddress());
            certified.put(inet.getAddress(), nanoTime.getAsLong());
            if (certified.size() > MAX_CERTIFIED) {
                certified.remove(certified.keySet().iterator().next());
            }
        }
    }

    ClientAddress classify(SocketAddress remote) {
        if (!(remote instanceof InetSocketAddress inet)) {
            return new ClientAddress(String.valueOf(remote), false);
        }
        InetAddress address = inet.getAddress();
        if (isMember(address)) {
            return new ClientAddress(address.getHostAddress(), true);
        }
        // One IPv6 host can usually choose among all addresses of its network.
        return new ClientAddress(address instanceof Inet6Address ? network(address) : address.getHostAddress(), false);
    }

    private synchronized boolean isMember(InetAddress address) {
        long now = nanoTime.getAsLong();
        if (now - nextRefreshNanos >= 0) {
            ofPeers = peerAddresses.get();
            nextRefreshNanos = now + REFRESH_INTERVAL.toNanos();
        }
        Long presented = certified.get(address);
        return ofPeers.contains(address) || (presented != null && now - presented < CERTIFICATE_MEMORY.toNanos());
    }

    private static String network(InetAddress address) {
        String[] groups = address.getHostAddress().split(":");
        return String.join(":", Arrays.copyOf(groups, 4)) + "::/64";
    }
}
