package dev.rafthttp.internal.net;

import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;
import java.util.Optional;

/**
 * A forward proxy URL, {@code http://[user:password@]host:port}. Credentials never appear in errors or {@code
 * toString}.
 *
 * @param basicAuthorization the {@code Proxy-Authorization} value (RFC 7617); empty without credentials
 */
public record ProxyUrl(UrlHost host, Optional<String> basicAuthorization) {
    /** Parses a proxy URL, throwing {@link IllegalArgumentException} if it is invalid. */
    public static ProxyUrl of(URI url) {
        String authority = Objects.requireNonNullElse(url.getRawAuthority(), "");
        int at = authority.lastIndexOf('@');
        Optional<String> userInfo = at < 0 ? Optional.empty() : Optional.of(authority.substring(0, at));
        URI address = userInfo.map(given -> URI.create(url.toString().replace("//" + given + "@", "//")))
                .orElse(url);
        if (!"http".equalsIgnoreCase(url.getScheme())) {
            throw invalid(url, "unsupported scheme");
        }
        if (address.toString().contains("@")) {
            throw invalid(url, "'/', '?' and '#' in the user name or password must be percent-encoded");
        }
        PeerUrls.validationError(address).ifPresent(reason -> {
            throw invalid(url, reason);
        });
        return new ProxyUrl(UrlHost.of(address), userInfo.map(ProxyUrl::basic));
    }

    private static IllegalArgumentException invalid(URI url, String reason) {
        return new IllegalArgumentException("forward proxy \"" + PeerUrls.redact(url.toString())
                + "\" is not of the form http://[user:password@]host:port: " + reason);
    }

    private static String basic(String rawUserInfo) {
        // Escape '+', which URLDecoder would otherwise convert to a space.
        String credentials = URLDecoder.decode(rawUserInfo.replace("+", "%2B"), StandardCharsets.UTF_8);
        String pair = credentials.contains(":") ? credentials : credentials + ":";
        return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public String toString() {
        return "http://" + host.name() + ":" + host.port();
    }
}
