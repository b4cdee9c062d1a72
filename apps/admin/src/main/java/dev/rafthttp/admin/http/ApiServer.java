package dev.rafthttp.admin.http;

import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.internal.eventloop.EventLoopConnector;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.util.LimitedExecutor;
import dev.rafthttp.sidecarclient.internal.SidecarAddress;
import dev.rafthttp.sidecarclient.internal.TokenFile;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.util.HostPort;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Jetty server of an HTTP API. Started once, by one thread, which also closes it. */
public final class ApiServer implements AutoCloseable {
    /** The longest path of a Unix socket's directory: the socket is made in it as {@code .xyz/s}, before it gets its name. */
    public static final int MAX_UNIX_FOLDER_BYTES = SidecarAddress.MAX_UNIX_PATH_BYTES - "/.xyz/s".length();

    private static final Logger LOG = LoggerFactory.getLogger(ApiServer.class);

    /** How many threads of the pool may handle requests at once, so that the API cannot starve a transport. */
    private static final int REQUEST_THREADS = 16;

    /** As much as Jetty's buffer pool keeps; a larger buffer would be allocated, and zeroed, for every read. */
    private static final int INPUT_BUFFER_BYTES = 64 << 10;

    /**
     * What waits in the system for a client that does not read. Linux would let it grow to megabytes for each, and all of it is
     * made at once. On one machine more is not faster.
     */
    private static final int SEND_BUFFER_BYTES = 256 << 10;

    /** How long clients that already have their responses may take to send the rest of a body, when the server closes. */
    private static final Duration LAST_BYTES = Duration.ofSeconds(1);

    private final URI listen;
    private final Duration lastBytes;
    private final Server jetty;
    private final GracefulHandler requests;
    private final EventLoopConnector connector;
    private final Optional<UnixSocketFile> socketFile;
    private boolean isBound;

    /**
     * Prepares a server; nothing listens before {@link #start}.
     *
     * @param listen {@code http(s)://HOST:PORT} or {@code unix:/PATH}
     * @param token what requests must have, unless they ask for the health; empty: nothing
     * @param tls for {@code https}: certificate and key, which are read again when they change
     */
    public ApiServer(URI listen, Optional<TokenFile> token, Optional<PeerTls> tls, Handler api) {
        this(listen, token, tls, api, ApiSettings.MAX_CONNECTIONS, ServiceThreads.named("api"));
    }

    /**
     * As above.
     *
     * @param connections how many may be in use by those who may use the API. Unauthenticated clients may have half as many
     */
    public ApiServer(
            URI listen,
            Optional<TokenFile> token,
            Optional<PeerTls> tls,
            Handler api,
            int connections,
            ServiceThreads threads) {
        this(listen, api, users -> guarded(listen, token, users), LAST_BYTES, tls, connections, threads);
        token.map(ApiToken::new).ifPresent(ApiToken::warnIfOthersMayUseItsFile);
    }

    private static Handler guarded(URI listen, Optional<TokenFile> token, Handler users) {
        Handler api = new DashboardFiles(
                token.isPresent(),
                token.<Handler>map(needed -> new TokenGuard(new ApiToken(needed), users))
                        .orElse(users));
        if (isUnix(listen)) {
            return WebGuard.atSocket(api);
        }
        return token.isPresent() ? WebGuard.anywhere(listen, api) : WebGuard.onLoopback(listen, api);
    }

    private static boolean isUnix(URI listen) {
        return SidecarAddress.UNIX.equals(listen.getScheme());
    }

    /** @param lastBytes how long requests may go on when it is closed */
    public ApiServer(URI listen, Handler api, Duration lastBytes) {
        this(
                listen,
                api,
                UnaryOperator.identity(),
                lastBytes,
                Optional.empty(),
                ApiSettings.MAX_CONNECTIONS,
                ServiceThreads.named("api"));
    }

    private ApiServer(
            URI listen,
            Handler api,
            UnaryOperator<Handler> guards,
            Duration lastBytes,
            Optional<PeerTls> tls,
            int connections,
            ServiceThreads threads) {
        this.listen = listen;
        this.lastBytes = lastBytes;
        jetty = new Server(threads.pool());
        jetty.setErrorHandler(new JsonErrors());
        ConnectionQuota quota = new ConnectionQuota(connections, api);
        requests = new GracefulHandler(guards.apply(quota));
        RejectionLog.addTo(jetty);
        jetty.setHandler(requests);
        HttpConfiguration http = new HttpConfiguration();
        http.setSendServerVersion(false);
        http.setInputBufferSize(INPUT_BUFFER_BYTES);
        HttpConnectionFactory http1 = new HttpConnectionFactory(http);
        if (isUnix(listen)) {
            // Jetty takes a missing Host from the address, and a Unix socket's address has none.
            http.setServerAuthority(new HostPort("localhost"));
        }
        socketFile = isUnix(listen) ? Optional.of(new UnixSocketFile(Path.of(listen.getPath()))) : Optional.empty();
        connector = new EventLoopConnector(
                jetty, threads.loop(), new LimitedExecutor(threads.pool(), REQUEST_THREADS), http1);
        connector.setSendBufferBytes(SEND_BUFFER_BYTES);
        jetty.addConnector(connector);
        http1.addEventListener(quota);
        tls.map(ApiTls::new).ifPresent(files -> files.addTo(connector));
    }

    /**
     * Whether a socket can be made in a directory: the directory exists, and its path is short enough for {@link
     * UnixSocketFile}.
     */
    public static boolean takesSocket(Path folder) {
        return Files.isDirectory(folder)
                && folder.toString().getBytes(StandardCharsets.UTF_8).length <= MAX_UNIX_FOLDER_BYTES;
    }

    /**
     * Takes the address, and handles no request yet.
     *
     * @throws CannotListenException if the address cannot be taken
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
     * Begins to handle requests; listens, if it did not.
     *
     * @throws CannotListenException if the address cannot be taken
     */
    public void start() {
        if (!isBound) {
            bind();
        }
        try {
            jetty.start();
        } catch (Exception e) {
            throw new IllegalStateException("the API cannot be started", e);
        }
    }

    /**
     * Ends the requests under way. Clients that have their response and still send get a moment to end: the reset of their connections
     * could destroy the response.
     */
    @Override
    public void close() {
        awaitRequests();
        try {
            jetty.stop();
        } catch (Exception e) {
            LOG.warn("the API did not stop cleanly", e);
        }
        connector.unbind();
        socketFile.ifPresent(UnixSocketFile::delete);
    }

    private void awaitRequests() {
        if (!jetty.isRunning()) {
            return;
        }
        try {
            requests.shutdown().get(lastBytes.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            LOG.info("{} requests have not ended within {} and are cut", requests.getCurrentRequestCount(), lastBytes);
        } catch (ExecutionException e) {
            LOG.warn("the API's requests did not end cleanly", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs a task later, which must not block. While the server does not run, the task is dropped. */
    public void schedule(Runnable task, long delayMillis) {
        jetty.getScheduler().schedule(task, delayMillis, TimeUnit.MILLISECONDS);
    }
}
