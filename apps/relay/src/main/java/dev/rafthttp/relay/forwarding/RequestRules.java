package dev.rafthttp.relay.forwarding;

import dev.rafthttp.internal.protocol.ClusterCheck;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import java.util.List;
import java.util.Optional;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Request;

/** Decides by its headers whether a request may be forwarded. */
final class RequestRules {
    /** The headers by which the relay decides. The member must get the values that the relay has seen. */
    private static final List<String> CHECKED =
            List.of(Protocol.SERVER_FROM, Protocol.CLUSTER_ID, Protocol.SERVER_VERSION, Protocol.MIN_CLUSTER_VERSION);

    /**
     * WIRE: etcd reads the bodies of its other requests into memory, in some versions without a limit. This is the limit of the
     * versions that have one. Members send a few bytes, and always say how many.
     */
    private static final int MAX_BODY_BYTES = 64 << 10;

    private RequestRules() {}

    /** Why a request is refused; empty if it is not. */
    static Optional<Refused> check(Request request, Route route, ClusterCheck cluster) {
        HttpFields headers = request.getHeaders();
        return switch (route.kind()) {
            case MESSAGE, SNAPSHOT ->
                checkUnambiguous(headers)
                        .or(() -> cluster.failureOf(headers::get)
                                .map(failure -> new Refused(failure.refusal(), failure.why())))
                        .or(() -> route.kind() == Route.Kind.SNAPSHOT ? checkHasBody(request) : Optional.empty());
            case PEER_API -> checkLength(request);
            case STREAM, UPLOAD, EXTRA, REFUSED -> route.refused();
        };
    }

    private static Optional<Refused> checkUnambiguous(HttpFields headers) {
        for (String name : CHECKED) {
            // A proxy removes the headers that Connection names.
            if (headers.getValuesList(name).size() > 1 || headers.contains(HttpHeader.CONNECTION, name)) {
                return Optional.of(
                        new Refused(Refusal.AMBIGUOUS_HEADER, name + " is repeated, or named in Connection"));
            }
        }
        return Optional.empty();
    }

    /** A snapshot's message is checked while its body is read, and a request without a body is not read. */
    private static Optional<Refused> checkHasBody(Request request) {
        return request.getLength() > 0 || request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING)
                ? Optional.empty()
                : Optional.of(new Refused(Refusal.SNAPSHOT_NO_MESSAGE, "there is no body"));
    }

    private static Optional<Refused> checkLength(Request request) {
        boolean isChunked = request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING);
        if (!isChunked && request.getLength() <= MAX_BODY_BYTES) {
            return Optional.empty();
        }
        return Optional.of(new Refused(
                Refusal.POST_TOO_LARGE,
                (isChunked ? "a chunked body" : request.getLength() + " bytes")
                        + ": expected a Content-Length of at most " + MAX_BODY_BYTES));
    }
}
