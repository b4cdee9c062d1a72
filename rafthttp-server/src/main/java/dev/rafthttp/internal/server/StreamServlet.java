package dev.rafthttp.internal.server;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.CustomResponse;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.common.Batch;
import dev.rafthttp.internal.peer.common.Extensions;
import dev.rafthttp.internal.peer.common.LocalNode.Recipient;
import dev.rafthttp.internal.peer.common.PeerEnvironment;
import dev.rafthttp.internal.peer.receive.BatchReceiver;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves stream requests of both dialects under {@code /raft/stream}. Corresponds to etcd's {@code streamHandler}. */
final class StreamServlet extends HttpServlet {

    private static final Logger LOG = LoggerFactory.getLogger(StreamServlet.class);
    /** WIRE: as in etcd, the last path segment is the sender's ID, and the prefix identifies the stream type. */
    private static final Pattern PULL_PATH =
            Pattern.compile("(" + Protocol.PULL_MSGAPP_PATH + "|" + Protocol.PULL_MESSAGE_PATH + ")/([^/]*)");

    private final transient PeerEnvironment environment;
    private final transient ClusterGuard guard;

    /** The requested stream and the sender's ID, which comes from the path or a header depending on the dialect. */
    private record StreamSpec(
            StreamType type, Direction direction, @Nullable String from) {
        Dialect dialect() {
            return direction == Direction.INBOUND ? Dialect.PUSH : Dialect.ETCD;
        }
    }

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
        response.setHeader(Protocol.ACCEL_BUFFERING, "no");
        try {
            Recipient recipient = guard.bind(request, response);
            String path = request.getRequestURI();
            if (!request.getMethod().equals("GET")) {
                String allowed = PULL_PATH.matcher(path).matches() ? "GET" : "POST";
                ClusterGuard.checkMethod(request, response, List.of(allowed));
            }
            ServerVersion version = guard.checkCluster(request);
            StreamSpec spec = request.getMethod().equals("POST") ? push(path, request) : pull(path);
            Peer peer = guard.streamSender(spec.from, spec.dialect(), request);
            guard.checkConnectionLimit(peer, request);
            ClusterGuard.checkDialect(peer, spec.dialect());
            ClusterGuard.checkNotEncoded(request);
            if (spec.direction == Direction.INBOUND) {
                ClusterGuard.checkReceiving(recipient);
                ClusterGuard.checkIncarnation(recipient, request);
            }
            BatchPost.Headers batch = path.startsWith(Protocol.BATCH_PATH) ? BatchPost.Headers.of(request) : null;
            if (batch != null && dispatchBatch(peer, spec.type, batch, request, response)) {
                return;
            }
            guard.checkNotRepeated(request);
            guard.checkNotDuplicate(peer, spec.type, request);
            Extensions extensions =
                    ServletStreamRequest.extensions(config, ServletContextRequest.getServletContextRequest(request));
            guard.checkChecksums(peer, extensions.hasChecksums());
            peer.events().emit(new InternalEvent.VersionAnnounced(version));
            String batchesId = batch == null ? null : batch.id();
            ServletStreamRequest stream = new ServletStreamRequest(
                    environment, guard, recipient, peer, spec.type, spec.direction, batchesId, request);
            if (spec.direction == Direction.INBOUND
                    && extensions.isStandby()
                    && peer.streams().isReceiving(spec.type)) {
                // The stream continues one that the hooks have already accepted.
                stream.accept();
            } else {
                offerToHooks(peer, spec, stream);
            }
        } catch (RejectedException e) {
            new RejectedBody(environment, guard).rejectStream(request, e);
        }
    }

    /** Passes a batch to its stream. Returns false if the batch opens a new stream. */
    private boolean dispatchBatch(
            Peer peer,
            StreamType type,
            BatchPost.Headers batch,
            HttpServletRequest request,
            HttpServletResponse response)
            throws RejectedException {
        Optional<BatchReceiver> stream = peer.streams().batches(type, batch.id());
        if (stream.isPresent()) {
            if (batch.position() == Batch.Position.FIRST) {
                ServletStreamRequest.announce(peer, stream.get().extensions(), response);
            }
            BatchPost.read(
                    environment,
                    guard,
                    request,
                    batch,
                    stream.get(),
                    peer.posts().quota().open());
        } else if (batch.position() != Batch.Position.FIRST) {
            throw new RejectedException(RejectionReason.UNKNOWN_STREAM, "unknown or replaced stream " + batch.id());
        }
        return stream.isPresent();
    }

    private void offerToHooks(Peer peer, StreamSpec spec, ServletStreamRequest request) {
        try {
            environment.hooks().requested(peer.id(), spec.type, spec.direction, request);
        } catch (RuntimeException | Error e) {
            LOG.error("failed to open {} stream for peer {}", spec.type.label(), peer.id(), e);
            request.reject(CustomResponse.abort(e));
        }
    }

    private static StreamSpec push(String path, HttpServletRequest request) throws RejectedException {
        String from = request.getHeader(Protocol.SERVER_FROM);
        for (StreamType type : StreamType.values()) {
            if (path.equals(Protocol.pushPath(type)) || path.equals(Protocol.batchPath(type))) {
                return new StreamSpec(type, Direction.INBOUND, from);
            }
        }
        throw noSuchStream();
    }

    private static StreamSpec pull(String path) throws RejectedException {
        Matcher matcher = PULL_PATH.matcher(path);
        if (!matcher.matches()) {
            throw noSuchStream();
        }
        StreamType type = matcher.group(1).equals(Protocol.PULL_MSGAPP_PATH) ? StreamType.MSGAPP : StreamType.MESSAGE;
        return new StreamSpec(type, Direction.OUTBOUND, matcher.group(2));
    }

    private static RejectedException noSuchStream() {
        return new RejectedException(RejectionReason.INVALID_PATH, "unknown stream path");
    }
}
