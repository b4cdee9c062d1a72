package dev.rafthttp.internal.server;

import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.spi.Direction;
import dev.rafthttp.spi.StreamType;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code /raft/stream} and below: accepts or refuses the streams that peers open, in either dialect; etcd's
 * {@code streamHandler}.
 */
final class StreamServlet extends HttpServlet {

    private static final Logger LOG = LoggerFactory.getLogger(StreamServlet.class);
    /** WIRE: as in etcd, the part before the last slash names the stream, the part after it the member that asks. */
    private static final Pattern PULL_PATH =
            Pattern.compile("(" + Protocol.PULL_MSGAPP_PATH + "|" + Protocol.PULL_MESSAGE_PATH + ")/([^/]*)");

    private final transient PeerEnvironment environment;
    private final transient ClusterGuard guard;

    /** What a request asks for: which stream, and the ID of the sender, which each dialect puts in another place. */
    private record StreamSpec(
            StreamType type, Direction direction, @Nullable String from) {}

    StreamServlet(PeerEnvironment environment, ClusterGuard guard) {
        this.environment = environment;
        this.guard = guard;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
        TransportConfig config = environment.config();
        response.setHeader(
                Protocol.SERVER_VERSION, environment.announcedVersion().toString());
        response.setHeader(Protocol.CLUSTER_ID, config.clusterId().toString());
        try {
            String path = request.getRequestURI();
            checkMethod(request.getMethod(), path, response);
            ServerVersion version = guard.checkCluster(request);
            StreamSpec spec = request.getMethod().equals("POST") ? push(path, request) : pull(path);
            Peer peer = guard.streamSender(spec.from, request);
            guard.checkConnectionLimit(peer, request);
            ClusterGuard.checkDialect(peer, spec.direction);
            ClusterGuard.checkNotEncoded(request);
            guard.checkNotContested(peer, spec.type, spec.direction, request);
            peer.versionAnnounced(version);
            ServletStreamRequest opening =
                    new ServletStreamRequest(environment, guard, peer, spec.type, spec.direction, request);
            couple(peer, spec, opening);
        } catch (RefusedException e) {
            new RefusedBody(environment, guard).refuseStream(request, e);
        }
    }

    private void couple(Peer peer, StreamSpec spec, ServletStreamRequest request) {
        try {
            environment.coupler().requested(peer.id(), spec.type, spec.direction, request);
        } catch (RuntimeException | Error e) {
            LOG.error(
                    "the {} stream of peer {} is refused, because the coupler failed", spec.type.label(), peer.id(), e);
            request.refuse(new PeerUnreachableException("the stream could not be coupled: " + e, e));
        }
    }

    private static void checkMethod(String method, String path, HttpServletResponse response) throws RefusedException {
        boolean isPull = PULL_PATH.matcher(path).matches();
        String allowed = isPull ? "GET" : "POST";
        if (!method.equals(allowed) && (isPull || !method.equals("GET"))) {
            response.setHeader("Allow", allowed);
            throw new RefusedException(Refusal.METHOD_NOT_ALLOWED, "this stream is opened with " + allowed);
        }
    }

    private static StreamSpec push(String path, HttpServletRequest request) throws RefusedException {
        String from = request.getHeader(Protocol.SERVER_FROM);
        return switch (path) {
            case Protocol.PUSH_MSGAPP_PATH -> new StreamSpec(StreamType.MSGAPP, Direction.INBOUND, from);
            case Protocol.PUSH_MESSAGE_PATH -> new StreamSpec(StreamType.MESSAGE, Direction.INBOUND, from);
            default -> throw noSuchStream();
        };
    }

    private static StreamSpec pull(String path) throws RefusedException {
        Matcher matcher = PULL_PATH.matcher(path);
        if (!matcher.matches()) {
            throw noSuchStream();
        }
        StreamType type = matcher.group(1).equals(Protocol.PULL_MSGAPP_PATH) ? StreamType.MSGAPP : StreamType.MESSAGE;
        return new StreamSpec(type, Direction.OUTBOUND, matcher.group(2));
    }

    private static RefusedException noSuchStream() {
        return new RefusedException(Refusal.INVALID_PATH, "there is no such stream");
    }
}
