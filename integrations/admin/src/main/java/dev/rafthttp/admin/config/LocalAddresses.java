package dev.rafthttp.admin.config;

import dev.rafthttp.internal.net.UrlHost;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Detects whether a URL points to a local listener. Compares resolved addresses, so that host names, IP addresses and
 * 0.0.0.0 can match each other.
 */
public final class LocalAddresses {
    /** Timeout for DNS lookups. */
    private static final long LOOKUP_SECONDS = 2;

    private LocalAddresses() {}

    /**
     * Returns whether a connection to {@code url} would reach the local listener, or false if the host cannot be
     * resolved. May block on a DNS lookup if the ports are equal.
     *
     * @param listener the listen URL of this process, which need not be bound yet
     */
    public static boolean reaches(URI url, URI listener) {
        if (url.equals(listener)) {
            return true;
        }
        if (url.getRawAuthority() == null || listener.getRawAuthority() == null) {
            return false;
        }
        UrlHost to = UrlHost.of(url);
        UrlHost at = UrlHost.of(listener);
        if (to.port() != at.port()) {
            return false;
        }
        List<InetAddress> listening = addresses(at.name());
        return addresses(to.name()).stream()
                .anyMatch(address -> listening.stream().anyMatch(each -> reaches(address, each)));
    }

    private static boolean reaches(InetAddress address, InetAddress listening) {
        if (listening.isAnyLocalAddress()) {
            return isLocal(address);
        }
        // The OS routes connections to 0.0.0.0 to the loopback interface.
        return address.equals(listening) || (address.isAnyLocalAddress() && listening.isLoopbackAddress());
    }

    private static boolean isLocal(InetAddress address) {
        try {
            return address.isAnyLocalAddress()
                    || address.isLoopbackAddress()
                    || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    private static List<InetAddress> addresses(String host) {
        CompletableFuture<List<InetAddress>> found = new CompletableFuture<>();
        Thread lookup = new Thread(() -> found.complete(lookUp(host)), "lookup");
        lookup.setDaemon(true);
        lookup.start();
        try {
            return found.get(LOOKUP_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException | ExecutionException e) {
            return List.of();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }

    private static List<InetAddress> lookUp(String host) {
        try {
            return List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            return List.of();
        }
    }
}
