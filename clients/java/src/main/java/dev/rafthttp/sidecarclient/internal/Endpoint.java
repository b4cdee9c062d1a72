package dev.rafthttp.sidecarclient.internal;

import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.tls.TlsFilesException;
import dev.rafthttp.internal.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The address of a sidecar, and the credentials for connecting to it. */
public record Endpoint(
        URI url,
        @Nullable Credential<String> token,
        @Nullable Credential<SSLContext> tls) {
    /** A value that is loaded again for each connection, so that it can be rotated. */
    public interface Credential<T> {
        T load() throws IOException;
    }

    public Endpoint {
        boolean isValid = switch (String.valueOf(url.getScheme())) {
            case "unix" -> url.getAuthority() == null && url.getPath() != null;
            case "http", "https" -> UrlHost.of(url).port() > 0;
            default -> false;
        };
        if (!isValid) {
            throw new IllegalArgumentException(
                    "invalid sidecar address \"" + url + "\": expected http(s)://HOST:PORT or unix:/PATH");
        }
        if (tls != null && !url.getScheme().equals("https")) {
            throw new IllegalArgumentException("TLS is configured, but the sidecar address " + url + " is not https");
        }
    }

    /** Returns the addresses to try. Blocks on DNS. */
    List<? extends SocketAddress> resolve() throws IOException {
        if (url.getScheme().equals("unix")) {
            return List.of(UnixDomainSocketAddress.of(url.getPath()));
        }
        UrlHost host = UrlHost.of(url);
        return Arrays.stream(InetAddress.getAllByName(host.name()))
                .map(address -> new InetSocketAddress(address, host.port()))
                .toList();
    }

    String upgradeRequest() throws IOException {
        return "GET /v1/session HTTP/1.1\r\nHost: " + (url.getAuthority() == null ? "localhost" : url.getAuthority())
                + "\r\nConnection: Upgrade\r\nUpgrade: rafthttp-session\r\n"
                + (token == null
                        ? ""
                        : "Authorization: Bearer " + checkToken(Interrupts.callUserCode(token::load)) + "\r\n")
                + "\r\n";
    }

    public static String checkToken(String text) throws IOException {
        String token = text.strip();
        if (!token.matches("[!-~]+")) {
            throw new IOException("the token is empty, or contains whitespace or non-ASCII characters; save it as one"
                    + " line of UTF-8 without a byte order mark");
        }
        return token;
    }

    /** Returns a context that trusts only the certificates in a PEM file. */
    public static SSLContext trusting(Path caFile) throws IOException {
        try {
            return TlsMaterial.trustOnly(caFile).newContext();
        } catch (TlsFilesException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
