package dev.rafthttp.sidecar.session;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.Hello;
import java.net.ProtocolException;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpStream;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves {@code GET /v1/session}: upgrades the connection, and passes it on according to its first frame. */
public final class SessionApi extends Handler.Abstract {
    public static final String PATH = "/v1/session";

    /** The value of the {@code Upgrade} header. */
    public static final String PROTOCOL = "rafthttp-session";

    private final RateLimitedLogger log = new RateLimitedLogger(SessionApi.class);
    private final MemberId member;
    private final ClusterId cluster;
    private final Sessions sessions;
    private final OutgoingSnapshots snapshots;
    private final int maxMessageBytes;
    private final SessionThreads threads;
    private final Quota frames = new Quota(MemoryBudget.ofProcess(), "frames from the node", Long.MAX_VALUE);

    /** The number of upgraded connections, which the API server no longer counts. */
    private final AtomicInteger connections = new AtomicInteger();

    public SessionApi(
            MemberId member,
            ClusterId cluster,
            Sessions sessions,
            OutgoingSnapshots snapshots,
            int maxMessageBytes,
            SessionThreads threads) {
        this.member = member;
        this.cluster = cluster;
        this.sessions = sessions;
        this.snapshots = snapshots;
        this.maxMessageBytes = maxMessageBytes;
        this.threads = threads;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        if (!Request.getPathInContext(request).equals(PATH)) {
            return false;
        }
        if (!Json.isAllowed(request, response, callback, "GET")) {
            return true;
        }
        response.getHeaders().put(HttpHeader.UPGRADE, PROTOCOL).put(HttpHeader.CONNECTION, "Upgrade");
        if (!isUpgrade(request)) {
            Rejections.reject(
                    request,
                    response,
                    callback,
                    HttpStatus.UPGRADE_REQUIRED_426,
                    "a session needs an HTTP/1.1 request without a body, with the headers \"Connection: Upgrade\" and"
                            + " \"Upgrade: " + PROTOCOL + "\"; to try one from a shell, use rafthttp attach");
        } else if (connections.get() >= ApiSettings.MAX_CONNECTIONS) {
            Rejections.reject(
                    request,
                    response,
                    callback,
                    HttpStatus.SERVICE_UNAVAILABLE_503,
                    "too many session and snapshot connections (limit " + ApiSettings.MAX_CONNECTIONS + ")");
        } else {
            request.setAttribute(HttpStream.UPGRADE_CONNECTION_ATTRIBUTE, newConnection(request));
            response.setStatus(HttpStatus.SWITCHING_PROTOCOLS_101);
            response.write(true, null, callback);
        }
        return true;
    }

    private static boolean isUpgrade(Request request) {
        return request.getConnectionMetaData().getHttpVersion() == HttpVersion.HTTP_1_1
                && request.getHeaders().contains(HttpHeader.UPGRADE, PROTOCOL)
                && request.getHeaders().contains(HttpHeader.CONNECTION, "Upgrade")
                && request.getLength() <= 0
                && !request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING);
    }

    private NodeConnection newConnection(Request request) {
        NodeConnection connection = new NodeConnection(
                request.getConnectionMetaData().getConnection().getEndPoint(),
                threads.pool(),
                threads.scheduler(),
                maxMessageBytes,
                frames,
                FirstFrame::new);
        connection.addEventListener(new Connection.Listener() {
            @Override
            public void onOpened(Connection opened) {
                connections.incrementAndGet();
                connection.closed().thenRun(connections::decrementAndGet);
            }
        });
        return connection;
    }

    private final class FirstFrame implements NodeConnection.Exchange {
        private final NodeConnection connection;

        FirstFrame(NodeConnection connection) {
            this.connection = connection;
        }

        @Override
        public Executor executor() {
            return threads.pool();
        }

        /** Returns true, because snapshot data may follow in the same read. */
        @Override
        public boolean blocks() {
            return true;
        }

        @Override
        public void onFrame(FromNode frame) throws ProtocolException {
            switch (frame.getFrameCase()) {
                case HELLO -> hello(frame.getHello());
                case SEND_SNAPSHOT -> {
                    if (join(frame.getSendSnapshot().getSession()).isPresent()) {
                        snapshots.start(frame.getSendSnapshot(), connection);
                    }
                }
                case FETCH_SNAPSHOT ->
                    join(frame.getFetchSnapshot().getSession())
                            .ifPresent(session -> session.offers()
                                    .fetch(frame.getFetchSnapshot().getId(), connection));
                default -> throw NodeConnection.unexpected(frame, "hello, send_snapshot or fetch_snapshot");
            }
        }

        private void hello(Hello hello) {
            if (hello.getMember() == member.value() && hello.getCluster() == cluster.value()) {
                sessions.attach(connection, hello);
                return;
            }
            String error = "the node is member " + Long.toHexString(hello.getMember()) + " of cluster "
                    + Long.toHexString(hello.getCluster()) + ", but this sidecar belongs to member " + member
                    + " of cluster " + cluster;
            log.warn("rejected a session: {}", error);
            connection.goodbye(Goodbye.Reason.REASON_WRONG_MEMBER, error);
        }

        private Optional<Session> join(long id) {
            Session session = sessions.session();
            if (session == null || session.id() != id) {
                connection.goodbye(
                        Goodbye.Reason.REASON_UNSPECIFIED,
                        "session " + Long.toUnsignedString(id) + " is unknown or has ended");
                return Optional.empty();
            }
            session.adopt(connection);
            return Optional.of(session);
        }

        @Override
        public void onEnd(String reason) {}
    }
}
