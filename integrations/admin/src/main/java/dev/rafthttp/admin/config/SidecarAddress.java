package dev.rafthttp.admin.config;

import dev.rafthttp.internal.net.UrlHost;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;

/** Parses sidecar addresses of the form {@code http(s)://HOST:PORT} or {@code unix:/PATH}. */
public final class SidecarAddress {
    /** The URI scheme for Unix sockets. */
    public static final String UNIX = "unix";

    /**
     * The maximum length of a Unix socket path that Java accepts on all platforms. It is two bytes less than the macOS
     * limit of 104 bytes.
     */
    public static final int MAX_UNIX_PATH_BYTES = 102;

    /** The Unix socket address syntax, for use in error messages. */
    public static final String EXPECTED_UNIX = "unix:/PATH with a path of at most " + MAX_UNIX_PATH_BYTES + " bytes";

    private SidecarAddress() {}

    /**
     * Parses a Unix socket address.
     *
     * @throws IllegalArgumentException if the address is not {@code unix:/PATH} or the path is too long
     */
    public static URI unix(String text) {
        URI url = URI.create(text);
        String path = url.getPath();
        if (!UNIX.equals(url.getScheme())
                || path == null
                || !path.startsWith("/")
                || path.endsWith("/")
                || path.getBytes(StandardCharsets.UTF_8).length > MAX_UNIX_PATH_BYTES) {
            throw new IllegalArgumentException("invalid address \"" + text + "\": expected " + EXPECTED_UNIX);
        }
        return url;
    }

    /** Returns the socket path of a Unix socket address, or empty for any other address. */
    public static Optional<Path> socket(URI address) {
        return UNIX.equals(address.getScheme())
                ? Optional.of(Path.of(unix(address.toString()).getPath()))
                : Optional.empty();
    }

    /** Returns the address to bind or connect to. Blocks to resolve a host name. */
    public static SocketAddress socketAddress(URI address) {
        return socket(address).<SocketAddress>map(UnixDomainSocketAddress::of).orElseGet(() -> {
            UrlHost host = host(address);
            return new InetSocketAddress(host.name(), host.port());
        });
    }

    /**
     * Returns the host and port of an HTTP address.
     *
     * @throws IllegalArgumentException if the address is not {@code http(s)://HOST:PORT}
     */
    public static UrlHost host(URI address) {
        String expected = "invalid address \"" + address + "\": expected http(s)://HOST:PORT or " + EXPECTED_UNIX;
        if (!"http".equalsIgnoreCase(address.getScheme()) && !"https".equalsIgnoreCase(address.getScheme())) {
            throw new IllegalArgumentException(expected);
        }
        try {
            UrlHost host = UrlHost.of(address);
            if (host.port() > 0) {
                return host;
            }
            throw new IllegalArgumentException("missing port");
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(expected + "; " + e.getMessage(), e);
        }
    }
}
