package dev.rafthttp.admin.config;

import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.net.UrlHost;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.Locale;

/** Reads URLs of the form {@code http://HOST:PORT}; for a peer, {@code https://HOST:PORT} is also allowed. */
public final class HttpUrl {
    /** The form, for messages. */
    public static final String EXPECTED = expected("http");

    /** The form of a peer's URL, for messages. */
    public static final String EXPECTED_OF_PEER = "http(s)://HOST:PORT";

    private HttpUrl() {}

    /**
     * Reads a URL without TLS.
     *
     * @throws IllegalArgumentException if it has another form; the message says in a few words what is wrong
     */
    public static URI parse(String text) {
        return parse(text, "http");
    }

    /**
     * Reads a URL with this scheme, http or https.
     *
     * @throws IllegalArgumentException if it has another form; the message says in a few words what is wrong
     */
    public static URI parse(String text, String scheme) {
        URI url = parsePeer(text);
        if (!url.getScheme().equals(scheme)) {
            throw new IllegalArgumentException("its scheme is not " + scheme);
        }
        return url;
    }

    /** The form of a URL with a scheme, for messages. */
    public static String expected(String scheme) {
        return scheme + "://HOST:PORT";
    }

    /**
     * Reads a peer's URL.
     *
     * @throws IllegalArgumentException if it has another form; the message says in a few words what is wrong
     */
    public static URI parsePeer(String text) {
        if (!text.contains("://")) {
            // Without "://", what is before the colon may be a host. The parser's own message would then be misleading.
            throw new IllegalArgumentException("its scheme is neither http nor https");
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
        // WIRE: etcd derives IDs from the URLs as they are written, and writes none with a slash.
        return PeerUrls.withLowerCaseScheme(
                text.endsWith("/") ? URI.create(text.substring(0, text.length() - 1)) : url);
    }

    /** Whether only this machine can reach the URL. False for a host name that has no address. */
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
