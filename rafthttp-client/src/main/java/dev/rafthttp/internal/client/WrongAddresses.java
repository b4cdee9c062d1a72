package dev.rafthttp.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.Clock;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * The addresses of one peer that have recently led to another member or cluster. Such a server accepts connections, so
 * if it is nearer than the peer, it would win every race however late its attempt starts. Thread-safe.
 */
final class WrongAddresses {
    /**
     * How long a mark lasts. That is enough to try several wrong addresses, a second apart, and then to complete a dial
     * that takes the longest timeout. It is no longer, because an address can pass to the peer at any time.
     */
    static final Duration LIFETIME = Duration.ofSeconds(10);

    private final Clock clock;

    @GuardedBy("this") private final Map<InetSocketAddress, Long> markedNanos = new HashMap<>();

    WrongAddresses(Clock clock) {
        this.clock = clock;
    }

    synchronized void add(InetSocketAddress address) {
        removeExpired();
        markedNanos.put(address, clock.nanoTime());
    }

    /** Removes the marks of a host at which the peer has been seen, on all ports. */
    synchronized void remove(InetAddress host) {
        markedNanos.keySet().removeIf(address -> address.getAddress().equals(host));
    }

    synchronized boolean contains(InetSocketAddress address) {
        removeExpired();
        return markedNanos.containsKey(address);
    }

    @GuardedBy("this") private void removeExpired() {
        long now = clock.nanoTime();
        markedNanos.values().removeIf(marked -> now - marked >= LIFETIME.toNanos());
    }
}
