package dev.rafthttp.internal.client.connector;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;

/**
 * Orders the addresses of a host for dialing: the one that worked last comes first, and the one that failed last comes
 * last. An address works if it returns a successful response. A TCP connection is not enough, because a stale address
 * may belong to another server, which would then be preferred forever. Thread-safe.
 */
final class AddressOrder {
    /** Bounds the history, because addresses can change any number of times. */
    private static final int MAX_ADDRESSES = 1024;

    /** The sequence number of each address's latest outcome, negated for a failure. Least recently used first. */
    @GuardedBy("this") private final Map<SocketAddress, Long> ranks = new LinkedHashMap<>(16, 0.75f, true);

    @GuardedBy("this") private long sequence;

    /** Records the outcome of a request for the address that it is sent to. */
    Request track(Request request) {
        // Read the address early, because a closed connection no longer has one.
        AtomicReference<@Nullable SocketAddress> address = new AtomicReference<>();
        return request.onRequestBegin(sent -> address.set(sent.getConnection().getRemoteSocketAddress()))
                .onResponseHeaders(response ->
                        record(address.getAndSet(null), response.getStatus() < HttpStatus.MULTIPLE_CHOICES_300))
                .onResponseFailure((response, failure) -> record(address.getAndSet(null), false));
    }

    private synchronized void record(@Nullable SocketAddress address, boolean worked) {
        if (address == null) {
            return;
        }
        sequence++;
        ranks.put(address, worked ? sequence : -sequence);
        if (ranks.size() > MAX_ADDRESSES) {
            ranks.remove(ranks.keySet().iterator().next());
        }
    }

    /** Returns the distinct addresses in dialing order. */
    @SuppressWarnings("GuardedBy") // The stream runs with the lock held.
    synchronized List<InetSocketAddress> sort(List<InetSocketAddress> resolved) {
        return alternateFamilies(resolved.stream().distinct().toList()).stream()
                .sorted(Comparator.comparingLong(address -> -ranks.getOrDefault(address, 0L)))
                .toList();
    }

    /** Interleaves IPv4 and IPv6, so that a broken family delays the other only once (RFC 8305, section 4). */
    private static List<InetSocketAddress> alternateFamilies(List<InetSocketAddress> addresses) {
        List<InetSocketAddress> ordered = new ArrayList<>();
        List<InetSocketAddress> others = new ArrayList<>();
        addresses.forEach(address -> (isIpv6(address) == isIpv6(addresses.get(0)) ? ordered : others).add(address));
        for (int i = 0; i < others.size(); i++) {
            ordered.add(Math.min(2 * i + 1, ordered.size()), others.get(i));
        }
        return ordered;
    }

    private static boolean isIpv6(InetSocketAddress address) {
        return address.getAddress() instanceof Inet6Address;
    }
}
