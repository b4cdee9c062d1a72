package dev.rafthttp.admin.config;

import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.net.UrlHost;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.Locale;

/** Parses URLs of the form {@code http://HOST:PORT} or {@code https://HOST:PORT}. */
public final class HttpUrl {
    /** The plain HTTP URL syntax, for error messages. */
    public static final String EXPECTED = expected("http");

    /** The peer URL syntax, for error messages. */
    public static final String PEER_SYNTAX = "http(s)://HOST:PORT";

    private HttpUrl() {}

    /**
     * Parses a URL that must have the given scheme, {@code http} or {@code https}.
     *
     * @throws IllegalArgumentException if the URL is invalid
     */
    public static URI parse(String text, String scheme) {
        URI url = parsePeer(text);
        if (!url.getScheme().equals(scheme)) {
            throw new IllegalArgumentException("the scheme must be " + scheme);
        }
        return url;
    }

    /** Returns the URL syntax for the given scheme, for error messages. */
    public static String expected(String scheme) {
        return scheme + "://HOST:PORT";
    }

    /**
     * Parses a peer URL.
     *
     * @throws IllegalArgumentException if the URL is invalid
     */
    public static URI parsePeer(String text) {
        if (!text.contains("://")) {
            // URI would parse the host in "host:port" as a scheme and report a misleading error.
            throw new IllegalArgumentException("the scheme must be http or https");
        }
        URI url;
        try {
            url = new URI(text);
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(
                    e.getReason().toLowerCase(Locale.ROOT)
                            + (e.getIndex() < 0 ? "" : " at character " + (e.getIndex() + 1)),
                    e);
        }
        PeerUrls.validationError(url).ifPresent(reason -> {
            throw new IllegalArgumentException(reason);
        });
        // WIRE: etcd derives member IDs from the URL strings, which never have a trailing slash.
        return PeerUrls.withLowerCaseScheme(
                text.endsWith("/") ? URI.create(text.substring(0, text.length() - 1)) : url);
    }

    /** Returns whether the host resolves only to loopback addresses. Returns false if it cannot be resolved. */
    public static boolean isLoopback(URI url) {
        try {
            for (InetAddress address : InetAddress.getAllByName(UrlHost.of(url).name())) {
                if (!address.isLoopbackAddress()) {
                    return false;
                }
            }
            return true;
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
