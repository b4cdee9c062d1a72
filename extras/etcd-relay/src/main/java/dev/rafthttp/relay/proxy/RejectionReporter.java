package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.relay.forwarding.Route;
import dev.rafthttp.relay.traffic.Traffic;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Publishes an event for each stream, post or snapshot request that the relay or the proxied member rejects, and counts
 * decoding failures. Thread-safe.
 */
final class RejectionReporter extends Handler.Wrapper {
    private static final Set<RejectionReason> UNDECODABLE =
            Set.of(RejectionReason.POST_NO_MESSAGE, RejectionReason.SNAPSHOT_NO_MESSAGE, RejectionReason.BODY_ENCODED);

    private final MemberId frontend;
    private final PeerPaths paths;
    private final Traffic traffic;
    private final RelayEvents events;
    private final Consumer<MemberId> onUnavailable;

    /**
     * @param frontend the member that the frontend represents
     * @param onUnavailable notified of each sender that is rejected because the proxied member is unavailable
     */
    RejectionReporter(
            MemberId frontend,
            PeerPaths paths,
            Traffic traffic,
            RelayEvents events,
            Consumer<MemberId> onUnavailable,
            Handler next) {
        super(next);
        this.frontend = frontend;
        this.paths = paths;
        this.traffic = traffic;
        this.events = events;
        this.onUnavailable = onUnavailable;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        Optional<RelayEvents.RequestKind> kind = kind(paths.routeOf(request));
        return super.handle(
                request, kind.isEmpty() ? response : new CapturingResponse(request, response, kind.get()), callback);
    }

    private static Optional<RelayEvents.RequestKind> kind(Route route) {
        return switch (route.kind()) {
            case STREAM -> Optional.of(RelayEvents.RequestKind.STREAM);
            case MESSAGE -> Optional.of(RelayEvents.RequestKind.POST);
            case SNAPSHOT, UPLOAD -> Optional.of(RelayEvents.RequestKind.SNAPSHOT);
            case PEER_API, EXTRA, REJECTED -> Optional.empty();
        };
    }

    /**
     * Returns the sender if it is a known member. Other IDs are ignored, so that clients cannot create an unbounded
     * number of event keys.
     */
    private Optional<MemberId> sender(Request request) {
        String hex = request.getHeaders().get(Protocol.SERVER_FROM);
        try {
            return Optional.ofNullable(hex).map(MemberId::parse).filter(traffic::isKnown);
        } catch (IllegalArgumentException notAnId) {
            return Optional.empty();
        }
    }

    /** Captures the body of an error response. */
    private final class CapturingResponse extends Response.Wrapper {
        /** The capture limit, which is large enough for a typical error message from a member or proxy. */
        private static final int MAX_BYTES = 256;

        private final RelayEvents.RequestKind kind;
        private final ByteArrayOutputStream body = new ByteArrayOutputStream(0);

        CapturingResponse(Request request, Response response, RelayEvents.RequestKind kind) {
            super(request, response);
            this.kind = kind;
        }

        @Override
        public void write(boolean last, ByteBuffer content, Callback callback) {
            if (HttpStatus.isClientError(getStatus()) || HttpStatus.isServerError(getStatus())) {
                capture(content);
                // Report only once, because the servlet container writes twice with the "last" flag set.
                if (last && !hasLastWrite()) {
                    Optional<MemberId> sender = sender(getRequest());
                    events.requestRejected(frontend, sender, kind, getStatus(), text());
                    if (RejectionReason.statedBy(getStatus(), text())
                            .filter(UNDECODABLE::contains)
                            .isPresent()) {
                        sender.map(id -> traffic.of(id, frontend))
                                .orElseGet(traffic::others)
                                .undecodable();
                    }
                    if (HttpStatus.isServerError(getStatus())) {
                        sender.ifPresent(onUnavailable);
                    }
                }
            }
            super.write(last, content, callback);
        }

        private void capture(ByteBuffer content) {
            if (content != null) {
                byte[] bytes = new byte[Math.min(content.remaining(), MAX_BYTES - body.size())];
                content.duplicate().get(bytes);
                body.write(bytes, 0, bytes.length);
            }
        }

        private String text() {
            return LogText.oneLine(body.toString(StandardCharsets.UTF_8)).strip();
        }
    }
}
