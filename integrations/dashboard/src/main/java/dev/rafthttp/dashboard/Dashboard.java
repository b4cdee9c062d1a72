package dev.rafthttp.dashboard;

import static java.util.Objects.requireNonNull;

import dev.rafthttp.admin.config.ApiHost;
import dev.rafthttp.admin.config.ApiRules;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.tls.TlsFilesException;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The dashboard of an embedded transport, with the status API, the metrics and the tap. It has a port of its own,
 * starts and closes with the transport, and is read-only. Thread-safe.
 *
 * <pre>{@code
 * Dashboard.builder("127.0.0.1", 2381).addTo(transportBuilder);
 * }</pre>
 *
 * <p>The tap discloses the entries, so the dashboard needs a {@linkplain Builder#tokenFile token} beyond loopback, if
 * the peers use mutual TLS, or if the transport is mounted on the application's server. With mutual TLS, it also needs
 * {@linkplain Builder#certificate TLS} beyond loopback. If one of these is missing, the transport's {@code start}
 * throws {@link IllegalArgumentException}, and so does a later {@code mountOn}. If the port cannot be bound, {@code
 * start} throws {@link UncheckedIOException}.
 */
public final class Dashboard {
    private volatile @Nullable DashboardServer server;

    private Dashboard() {}

    /**
     * Returns a builder for a dashboard at the given address.
     *
     * @param host a local host name or address
     * @param port 0 to 65535. Use 0 for an ephemeral port, which {@link #url} returns
     * @throws IllegalArgumentException if the host or the port is invalid
     */
    public static Builder builder(String host, int port) {
        return new Builder(host, port);
    }

    /**
     * Returns the URL of the page, with the bound port. If the builder has built several transports, it is the last
     * one's.
     *
     * @throws IllegalStateException if the transport is not running
     */
    public URI url() {
        return Optional.ofNullable(server)
                .flatMap(DashboardServer::url)
                .orElseThrow(
                        () -> new IllegalStateException("the dashboard has no URL while its transport is not running"));
    }

    /** Configures a dashboard. Not thread-safe. */
    public static final class Builder {
        private final String authority;
        private @Nullable TokenFile token;
        private @Nullable PeerTls files;
        private @Nullable SSLContext context;
        private boolean allowsUnauthenticated;
        private boolean allowsPlaintext;

        private Builder(String host, int port) {
            authority = (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port;
            try {
                if (port < 0 || UrlHost.of(URI.create("http://" + authority)).port() != port) {
                    throw new IllegalArgumentException("expected a host name or address, and a port from 0 to 65535");
                }
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        "invalid dashboard address " + host + ", port " + port + ": " + e.getMessage(), e);
            }
        }

        /**
         * Requires clients to present the bearer token in a file. The file is read again for each request, so the token
         * can be replaced at any time.
         *
         * @throws IllegalArgumentException if the file is unreadable, or is not one line of ASCII
         */
        public Builder tokenFile(Path file) {
            try {
                token = TokenFile.read(file);
            } catch (IOException e) {
                throw new IllegalArgumentException("cannot read token file " + file + ": " + Failures.brief(e), e);
            }
            return this;
        }

        /**
         * Serves {@code https} with a certificate and its unencrypted key, both in PEM files. They are reloaded when
         * they change.
         *
         * @throws IllegalArgumentException if a file is unreadable or invalid
         */
        public Builder certificate(Path certificateFile, Path keyFile) {
            PeerTls given =
                    PeerTls.builder().certificate(certificateFile, keyFile).build();
            try {
                TlsMaterial.load(given);
            } catch (TlsFilesException e) {
                throw new IllegalArgumentException(e.getMessage(), e);
            }
            files = given;
            return this;
        }

        /** Serves {@code https} with the application's own context, as an alternative to {@link #certificate}. */
        public Builder sslContext(SSLContext initialized) {
            context = requireNonNull(initialized, "context");
            return this;
        }

        /**
         * Serves loopback without a token, although the peers use mutual TLS or the transport is mounted. Every user of
         * the host can then read the entries.
         */
        public Builder allowUnauthenticatedClients() {
            allowsUnauthenticated = true;
            return this;
        }

        /**
         * Serves {@code http} beyond loopback, although the peers use mutual TLS. Use this if something else encrypts
         * that traffic, such as a service mesh.
         */
        public Builder allowPlaintext() {
            allowsPlaintext = true;
            return this;
        }

        /**
         * Adds the dashboard to a transport that has not been built yet. The transport's other settings may precede or
         * follow this call.
         *
         * @throws IllegalArgumentException if both {@link #certificate} and {@link #sslContext} were called
         * @throws IllegalStateException if the transport already has a dashboard
         */
        public Dashboard addTo(JettyRaftTransport.Builder transport) {
            if (files != null && context != null) {
                throw new IllegalArgumentException("certificate() cannot be combined with sslContext()");
            }
            URI listen = URI.create((files == null && context == null ? "http://" : "https://") + authority);
            ApiSettings settings = new ApiSettings(
                    ApiHost.APPLICATION,
                    listen,
                    Optional.ofNullable(token),
                    Optional.ofNullable(files),
                    Optional.ofNullable(context),
                    ApiSettings.OWNER_ONLY,
                    List.of());
            ApiRules rules =
                    new ApiRules(settings.host(), listen, token != null, allowsUnauthenticated, allowsPlaintext);
            Dashboard dashboard = new Dashboard();
            TransportInternals.Builder.of(transport).observer(config -> {
                DashboardServer created = new DashboardServer(settings, rules, config);
                dashboard.server = created;
                return created;
            });
            return dashboard;
        }
    }
}
