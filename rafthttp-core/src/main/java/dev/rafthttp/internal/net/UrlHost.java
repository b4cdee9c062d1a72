package dev.rafthttp.internal.net;

import java.net.URI;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and port of a URL. Accepts hosts that etcd and resolvers allow but {@link URI#getHost} rejects under RFC
 * 2396: names with {@code _}, common for containers, and names whose last label starts with a digit, such as {@code
 * node.1}.
 *
 * @param name a host name or IP address. IPv6 addresses are in brackets
 * @param port 0 to 65535, or -1 if absent
 */
public record UrlHost(String name, int port) {

    /**
     * Matches an IPv4 or IPv6 literal. A string with a colon cannot be a host name, so it is treated as IPv6. Numeric
     * strings that do not match are resolved as host names.
     */
    private static final Pattern IP_ADDRESS =
            Pattern.compile("([0-9]{1,3}\\.){3}[0-9]{1,3}|\\[?[0-9A-Fa-f.]*:[0-9A-Fa-f:.]*(%[^]]*)?]?");

    private static final int MAX_PORT = 65_535;

    private static final Pattern NAME_AND_PORT = Pattern.compile("([A-Za-z0-9_.-]+)(?::([0-9]{1,6}))?");

    /**
     * Parses the host and port of a URL.
     *
     * @throws IllegalArgumentException if the host is missing or invalid, or the port is out of range
     */
    public static UrlHost of(URI url) {
        if (url.getHost() != null) {
            return checked(url.getHost(), url.getPort());
        }
        String authority = url.getRawAuthority();
        if (authority == null || authority.startsWith(":")) {
            throw new IllegalArgumentException("missing host");
        }
        Matcher parts = NAME_AND_PORT.matcher(authority);
        if (!parts.matches()) {
            throw new IllegalArgumentException("invalid host or port \"" + authority
                    + "\": host names may contain only letters, digits, \"-\", \"_\" and \".\"");
        }
        return checked(parts.group(1), parts.group(2) == null ? -1 : Integer.parseInt(parts.group(2)));
    }

    private static UrlHost checked(String name, int port) {
        if (port > MAX_PORT) {
            throw new IllegalArgumentException("port " + port + " exceeds the maximum of " + MAX_PORT);
        }
        return new UrlHost(name, port);
    }

    /** Returns whether a host is an IP literal. */
    public static boolean isLiteral(String host) {
        return IP_ADDRESS.matcher(host).matches();
    }
}
