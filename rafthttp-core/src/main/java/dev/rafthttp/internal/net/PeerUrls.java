package dev.rafthttp.internal.net;

import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Validates peer URLs. As in etcd, a URL must have the form {@code
 * http://host:port} or {@code https://host:port}. Thread-safe.
 */
public final class PeerUrls {
    /**
     * Matches a colon and the non-whitespace characters that follow it. Excludes the colon in {@code unix:}, because a
     * socket path may contain an {@code @} without containing credentials.
     */
    private static final Pattern COLON_TO_END_OF_WORD = Pattern.compile("(?<!unix):\\S*");

    private static final Pattern WILDCARD = Pattern.compile("[0.]+|\\[[0:.]+]");

    private PeerUrls() {}

    /**
     * Checks the URLs of one peer.
     *
     * @return an immutable copy, with the schemes in lower case
     * @throws IllegalArgumentException if the list is empty or contains an invalid URL
     */
    public static List<URI> check(List<URI> urls) {
        if (urls.isEmpty()) {
            throw new IllegalArgumentException("at least one URL is required for a peer");
        }
        for (URI url : urls) {
            errorIn(url).ifPresent(error -> {
                throw new IllegalArgumentException(error);
            });
        }
        return urls.stream().map(PeerUrls::withLowerCaseScheme).toList();
    }

    /** Returns the URLs whose host is not a wildcard address, such as {@code 0.0.0.0} or {@code [::]}. */
    public static List<URI> withoutWildcards(List<URI> urls) {
        return urls.stream()
                .filter(url -> !WILDCARD.matcher(UrlHost.of(url).name()).matches())
                .toList();
    }

    /** Returns the address at which a process on the same host reaches a listen address, which need not be valid. */
    public static String withLoopbackForWildcard(String address) {
        // Java's wildcard sockets accept IPv4 even for [::], whereas a container may have no IPv6 loopback.
        return address.replaceFirst("(?<=://)(?:" + WILDCARD + ")(?=:\\d)", "127.0.0.1");
    }

    /** Returns the URL with a lowercase scheme. etcd accepts any case and derives IDs from this form. */
    public static URI withLowerCaseScheme(URI url) {
        String scheme = url.getScheme();
        return scheme == null
                ? url
                : URI.create(scheme.toLowerCase(Locale.ROOT) + url.toString().substring(scheme.length()));
    }

    private static Optional<String> errorIn(URI url) {
        return validationError(url)
                .map(reason -> "invalid peer URL \"" + redact(url.toString()) + "\": " + reason
                        + "; expected http://HOST:PORT or https://HOST:PORT");
    }

    /**
     * Replaces the credentials of a URL in {@code text} with {@code xxxxx}. The URL may be malformed and a password may
     * contain any character, so everything up to the last {@code @} is redacted.
     */
    public static String redact(String text) {
        int at = text.lastIndexOf('@');
        int scheme = text.indexOf("://");
        if (scheme >= 0 && scheme < at) {
            return text.substring(0, scheme + "://".length()) + "xxxxx" + text.substring(at);
        }
        // The URL has no scheme. Search for the @ separately, because matching it in the pattern would take quadratic
        // time.
        Matcher rest = COLON_TO_END_OF_WORD.matcher(text).region(0, at + 1);
        while (rest.find()) {
            int length = rest.group().lastIndexOf('@');
            if (length >= 0) {
                return text.substring(0, rest.start()) + ":xxxxx" + text.substring(rest.start() + length);
            }
        }
        return text;
    }

    /** Returns why a URL is not a valid peer URL, or empty if it is valid. */
    public static Optional<String> validationError(URI url) {
        if (!"http".equalsIgnoreCase(url.getScheme()) && !"https".equalsIgnoreCase(url.getScheme())) {
            return Optional.of("unsupported scheme");
        }
        if (url.isOpaque()) {
            return Optional.of("missing host");
        }
        String authority = url.getRawAuthority();
        if (authority != null && authority.contains("@")) {
            return Optional.of("credentials are not allowed");
        }
        UrlHost host;
        try {
            host = UrlHost.of(url);
        } catch (IllegalArgumentException e) {
            return Optional.ofNullable(e.getMessage());
        }
        if (host.port() <= 0) {
            return Optional.of(host.port() < 0 ? "missing port" : "port 0 is not allowed");
        }
        if (!url.getRawPath().isEmpty() && !url.getRawPath().equals("/")) {
            return Optional.of("a path is not allowed");
        }
        return url.getRawQuery() != null || url.getRawFragment() != null
                ? Optional.of("a query or fragment is not allowed")
                : Optional.empty();
    }
}
