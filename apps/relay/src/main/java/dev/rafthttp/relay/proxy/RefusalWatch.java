package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.util.LogText;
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
final class RefusalWatch extends Handler.Wrapper {
    private static final Set<Refusal> UNDECODABLE =
            Set.of(Refusal.POST_NO_MESSAGE, Refusal.SNAPSHOT_NO_MESSAGE, Refusal.BODY_ENCODED);

    private final MemberId frontend;
    private final PeerPaths paths;
    private final Traffic traffic;
    private final RelayEvents events;
    private final Consumer<MemberId> unserved;

    /**
     * @param frontend the member that the frontend represents
     * @param unserved notified of each sender that is rejected because the proxied member is unavailable
     */
    RefusalWatch(
            MemberId frontend,
            PeerPaths paths,
            Traffic traffic,
            RelayEvents events,
            Consumer<MemberId> unserved,
            Handler next) {
        super(next);
        this.frontend = frontend;
        this.paths = paths;
        this.traffic = traffic;
        this.events = events;
        this.unserved = unserved;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        Optional<RelayEvents.RequestKind> kind = kind(paths.routeOf(request));
        return super.handle(
                request, kind.isEmpty() ? response : new WatchedResponse(request, response, kind.get()), callback);
    }

    private static Optional<RelayEvents.RequestKind> kind(Route route) {
        return switch (route.kind()) {
            case STREAM -> Optional.of(RelayEvents.RequestKind.STREAM);
            case MESSAGE -> Optional.of(RelayEvents.RequestKind.POST);
            case SNAPSHOT, UPLOAD -> Optional.of(RelayEvents.RequestKind.SNAPSHOT);
            case PEER_API, EXTRA, REFUSED -> Optional.empty();
        };
    }

    /** Returns the sender only if it is a known member, so that clients cannot create unbounded event keys. */
    private Optional<MemberId> sender(Request request) {
        String hex = request.getHeaders().get(Protocol.SERVER_FROM);
        try {
            return Optional.ofNullable(hex).map(MemberId::parse).filter(traffic::isKnown);
        } catch (IllegalArgumentException notAnId) {
            return Optional.empty();
        }
    }

    /** Captures the body of an error response. */
    private final class WatchedResponse extends Response.Wrapper {
        /** Enough for a typical error message from a member or proxy. */
        private static final int MAX_BYTES = 256;

        private final RelayEvents.RequestKind kind;
        private final ByteArrayOutputStream words = new ByteArrayOutputStream(0);

        WatchedResponse(Request request, Response response, RelayEvents.RequestKind kind) {
            super(request, response);
            this.kind = kind;
        }

        @Override
        public void write(boolean last, ByteBuffer content, Callback callback) {
            if (HttpStatus.isClientError(getStatus()) || HttpStatus.isServerError(getStatus())) {
                keep(content);
                // The servlet container issues a second last write.
                if (last && !hasLastWrite()) {
                    Optional<MemberId> sender = sender(getRequest());
                    events.requestRefused(frontend, sender, kind, getStatus(), text());
                    if (Refusal.statedBy(getStatus(), text())
                            .filter(UNDECODABLE::contains)
                            .isPresent()) {
                        sender.map(id -> traffic.of(id, frontend))
                                .orElseGet(traffic::others)
                                .undecodable();
                    }
                    if (HttpStatus.isServerError(getStatus())) {
                        sender.ifPresent(unserved);
                    }
                }
            }
            super.write(last, content, callback);
        }

        private void keep(ByteBuffer content) {
            if (content != null) {
                byte[] some = new byte[Math.min(content.remaining(), MAX_BYTES - words.size())];
                content.duplicate().get(some);
                words.write(some, 0, some.length);
            }
        }

        private String text() {
            return LogText.oneLine(words.toString(StandardCharsets.UTF_8)).strip();
        }
    }
}
