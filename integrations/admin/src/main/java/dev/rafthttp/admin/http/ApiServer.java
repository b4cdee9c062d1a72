package dev.rafthttp.admin.http;

import dev.rafthttp.TlsStatus;
import dev.rafthttp.admin.config.ApiHost;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.SidecarAddress;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.http.ConnectionLimiter;
import dev.rafthttp.internal.http.ConnectionLimiter.Limits;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.http.ServerTls;
import dev.rafthttp.internal.http.UnauthenticatedExecutor;
import dev.rafthttp.internal.jetty.FallbackPool;
import dev.rafthttp.internal.jetty.SharedBufferPool;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.internal.tls.TlsUsage;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.util.HostPort;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Jetty server for the HTTP API. Must be started once and closed by the same thread. */
public final class ApiServer implements AutoCloseable {
    /**
     * Maximum path length of a Unix socket's parent directory, in bytes. The limit leaves room for {@code .xyz/s}, the
     * temporary path at which the socket is bound before it is renamed.
     */
    public static final int MAX_UNIX_DIRECTORY_BYTES = SidecarAddress.MAX_UNIX_PATH_BYTES - "/.xyz/s".length();

    private static final Logger LOG = LoggerFactory.getLogger(ApiServer.class);

    /** Limits concurrent request handling, so that the API cannot starve a transport that shares the pool. */
    private static final int REQUEST_THREADS = 16;

    /**
     * Input buffer size. This is the largest size that Jetty pools; a larger buffer would be allocated and zeroed for
     * every read.
     */
    private static final int INPUT_BUFFER_BYTES = 64 << 10;

    /**
     * Socket send buffer size, which limits how much data is buffered for a stalled client. By default, Linux grows the
     * buffer to several megabytes per connection, but a buffer that large does not improve loopback throughput.
     */
    private static final int SEND_BUFFER_BYTES = 256 << 10;

    /** How long {@link #close} waits for clients that are still sending a request body after receiving the response. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    /** Equals Jetty's idle timeout, so that it affects only clients that send their headers slowly. */
    private static final Duration HEADER_TIMEOUT = Duration.ofSeconds(30);

    private final URI listen;
    private final Duration closeTimeout;
    private final HttpConfiguration http = new HttpConfiguration();
    private final Server jetty;
    private final GracefulHandler requests;
    private final RejectionLog rejections;
    private final ApiConnector connector;
    private final Optional<UnixSocketFile> socketFile;
    private final Optional<PeerTls> tls;
    private @Nullable SystemScheduler tlsPolls;
    private volatile Optional<TlsReloader> tlsFiles = Optional.empty();
    private boolean isBound;

    /**
     * Creates a server without binding it.
     *
     * @param listen {@code http(s)://HOST:PORT} or {@code unix:/PATH}
     * @param token the bearer token required for all requests except health checks, or empty to disable authentication
     * @param tls the certificate and key for {@code https}; reloaded when the files change
     */
    public ApiServer(URI listen, Optional<TokenFile> token, Optional<PeerTls> tls, Handler api) {
        this(new ApiSettings(listen, token, tls), api, ApiSettings.MAX_CONNECTIONS, ServiceThreads.named("api"));
    }

    /**
     * Creates a server with a custom connection limit and thread pool.
     *
     * @param connections the maximum number of authenticated connections; half as many unauthenticated connections are
     *     allowed
     */
    public ApiServer(ApiSettings settings, Handler api, int connections, FallbackPool threads) {
        this(settings, api, protectedApi -> guarded(settings, protectedApi), CLOSE_TIMEOUT, connections, threads);
        settings.token().map(ApiToken::new).ifPresent(ApiToken::warnIfFileIsInsecure);
    }

    private static Handler guarded(ApiSettings settings, Handler protectedApi) {
        URI listen = settings.listen();
        Optional<TokenFile> token = settings.token();
        Handler api = new DashboardFiles(
                token.isPresent(),
                settings.host(),
                token.<Handler>map(needed -> new TokenGuard(new ApiToken(needed), settings.host(), protectedApi))
                        .orElse(protectedApi));
        if (isUnix(listen)) {
            return WebGuard.atSocket(api);
        }
        return token.isPresent() ? WebGuard.anywhere(listen, api) : WebGuard.onLoopback(listen, settings.host(), api);
    }

    private static boolean isUnix(URI listen) {
        return SidecarAddress.UNIX.equals(listen.getScheme());
    }

    /** @param closeTimeout how long {@link #close} waits for in-flight requests */
    public ApiServer(URI listen, Handler api, Duration closeTimeout) {
        this(
                ApiSettings.plain(listen),
                api,
                UnaryOperator.identity(),
                closeTimeout,
                ApiSettings.MAX_CONNECTIONS,
                ServiceThreads.named("api"));
    }

    private ApiServer(
            ApiSettings settings,
            Handler api,
            UnaryOperator<Handler> guards,
            Duration closeTimeout,
            int connections,
            FallbackPool threads) {
        this.listen = settings.listen();
        this.closeTimeout = closeTimeout;
        // Jetty's default timer is not a daemon, and would keep an application's JVM running.
        jetty = new Server(
                threads, new ScheduledExecutorScheduler("rafthttp-api-timer", true), SharedBufferPool.INSTANCE);
        jetty.setErrorHandler(new JsonErrors(settings.host()));
        int unauthenticated = Math.max(1, connections / 2);
        ConnectionLimiter limiter = new ConnectionLimiter(
                new Limits(Integer.MAX_VALUE, unauthenticated, unauthenticated, connections, HEADER_TIMEOUT, 0),
                MemberAddresses.none(),
                System::nanoTime);
        Executor requestThreads = new LimitedExecutor(threads, REQUEST_THREADS);
        requests = new GracefulHandler(guards.apply(new ApiAdmission(connections, requestThreads, api)));
        rejections = RejectionLog.addTo(jetty);
        jetty.setHandler(limiter.before(requests));
        http.setSendServerVersion(false);
        http.setInputBufferSize(INPUT_BUFFER_BYTES);
        // Disable Jetty's header cache. It uses 100 KiB per connection, and the memory budget does not account for it.
        http.setHeaderCacheSize(0);
        // The limit extends an internal class of Jetty, which an application's version or module path may not offer.
        HttpConnectionFactory http1 = settings.host() == ApiHost.PROGRAM
                ? FieldLimit.newConnectionFactory(http)
                : new HttpConnectionFactory(http);
        if (isUnix(listen)) {
            // Jetty derives a missing Host header from the local address, but a Unix socket address has no host.
            http.setServerAuthority(new HostPort("localhost"));
        }
        socketFile = isUnix(listen)
                ? Optional.of(new UnixSocketFile(Path.of(listen.getPath()), settings.socketMode()))
                : Optional.empty();
        connector = new ApiConnector(jetty, requestThreads, new UnauthenticatedExecutor(threads), http1);
        connector.setAcceptedSendBufferSize(SEND_BUFFER_BYTES);
        jetty.addConnector(connector);
        limiter.addTo(connector);
        this.tls = settings.tls();
        settings.tlsContext()
                .ifPresent(context -> new ServerTls(
                                new TransportConfig.TlsContext(context, false, MemberBinding.NONE), System::nanoTime)
                        .addTo(connector));
    }

    /** Adds a check that precedes all handlers. Call before {@link #start}. */
    public void addCustomizer(HttpConfiguration.Customizer customizer) {
        http.addCustomizer(customizer);
    }

    /** Returns the bound TCP port. */
    public int port() {
        return connector.getLocalPort();
    }

    /** Returns the nonzero counts of rejected requests, by status code. Thread-safe. */
    public Map<Integer, Long> rejectedRequests() {
        return rejections.counts();
    }

    /** Returns the state of the server's certificate. Thread-safe. */
    public TlsStatus tlsStatus() {
        return tlsFiles.map(TlsReloader::status).orElse(TlsStatus.NONE);
    }

    /** Returns whether the directory exists and its path is short enough for a {@link UnixSocketFile}. */
    public static boolean canHoldSocket(Path directory) {
        return Files.isDirectory(directory)
                && directory.toString().getBytes(StandardCharsets.UTF_8).length <= MAX_UNIX_DIRECTORY_BYTES;
    }

    /**
     * Binds the listen address. Requests are not served until {@link #start} is called.
     *
     * @throws CannotListenException if the address cannot be bound
     */
    public void bind() {
        try {
            if (socketFile.isPresent()) {
                socketFile.get().bind(connector);
            } else {
                UrlHost address = UrlHost.of(listen);
                connector.bind(new InetSocketAddress(address.name(), address.port()));
            }
            isBound = true;
        } catch (IOException e) {
            throw new CannotListenException(listen, e);
        }
    }

    /**
     * Starts serving requests, binding the address first if necessary.
     *
     * @throws CannotListenException if the address cannot be bound
     */
    public void start() {
        if (!isBound) {
            bind();
        }
        try {
            if (tls.isPresent()) {
                startTls(tls.get());
            }
            jetty.start();
        } catch (Exception e) {
            throw new IllegalStateException("failed to start the API server", e);
        }
    }

    private void startTls(PeerTls settings) throws IOException {
        tlsPolls = new SystemScheduler("rafthttp-api-tls-reload");
        TlsReloader files = new TlsReloader(settings, TlsUsage.SERVER, tlsPolls, Runnable::run);
        new ServerTls(files, System::nanoTime).addTo(connector);
        files.start();
        tlsFiles = Optional.of(files);
    }

    /**
     * Stops the server after briefly waiting for in-flight requests. Closing immediately could reset the connection of
     * a client that is still sending, and the client would lose its response.
     */
    @Override
    public void close() {
        awaitRequests();
        try {
            jetty.stop();
        } catch (Exception e) {
            LOG.warn("API server did not stop cleanly", e);
        }
        connector.close();
        socketFile.ifPresent(UnixSocketFile::delete);
        if (tlsPolls != null) {
            tlsPolls.close();
        }
    }

    private void awaitRequests() {
        if (!jetty.isRunning()) {
            return;
        }
        try {
            requests.shutdown().get(closeTimeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            LOG.info(
                    "aborting {} still in flight after {} ms",
                    LogText.count(requests.getCurrentRequestCount(), "API request"),
                    closeTimeout.toMillis());
        } catch (ExecutionException e) {
            LOG.warn("failed to drain API requests", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
