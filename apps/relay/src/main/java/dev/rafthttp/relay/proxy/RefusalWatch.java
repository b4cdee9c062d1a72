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
 * Reports as events which streams, posts and snapshots a frontend refuses, with the text of the response. Either the relay
 * has refused them, or the member behind it. Counts those that could not be decoded. Any thread.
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
     * @param frontend the member at whose frontend this is
     * @param unserved is told of a member that was refused because this frontend's member is unavailable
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

    /** Only a known member, so that requests cannot make up any number of senders. */
    private Optional<MemberId> sender(Request request) {
        String hex = request.getHeaders().get(Protocol.SERVER_FROM);
        try {
            return Optional.ofNullable(hex).map(MemberId::parse).filter(traffic::isKnown);
        } catch (IllegalArgumentException notAnId) {
            return Optional.empty();
        }
    }

    /** A response whose words are kept if it is a refusal. */
    private final class WatchedResponse extends Response.Wrapper {
        /** Enough of the words of a member or a proxy for people. */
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
                // The servlet container ends a response once more.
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
