package dev.rafthttp.relay.proxy;

import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.protocol.CustomResponse;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.RejectionReason.RequestKind;
import dev.rafthttp.internal.protocol.RejectionResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.eclipse.jetty.http.HttpStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the response to a request that could not be forwarded. The next hop's response is repeated unless it would
 * mislead the sender.
 */
final class ErrorResponses {
    private static final Logger LOG = LoggerFactory.getLogger(ErrorResponses.class);

    /** The headers of Go's {@code http.Error}. */
    private static final Map<String, List<String>> PLAIN_TEXT =
            Map.of("Content-Type", List.of("text/plain;charset=utf-8"), "X-Content-Type-Options", List.of("nosniff"));

    private ErrorResponses() {}

    /** Returns the next hop's response, or else the one that etcd uses for the failure. */
    static CustomResponse forStream(Throwable cause) {
        LOG.debug("rejected a stream request: {}", cause.getMessage());
        return RejectionResponse.of(cause)
                .map(response -> repeat(RequestKind.STREAM, response, cause))
                .orElseGet(() -> of(
                        RejectionReason.of(RequestKind.STREAM, cause).orElse(RejectionReason.PEER_UNREACHABLE), cause));
    }

    /** Returns the next hop's response. If there is none, the connection closes as if the member were down. */
    static CustomResponse forPost(Throwable cause) {
        LOG.debug("failed to forward a post: {}", cause.getMessage());
        return RejectionResponse.of(cause)
                .map(response -> repeat(RequestKind.POST, response, cause))
                .orElseGet(() -> CustomResponse.abort(cause));
    }

    static CustomResponse of(RejectionReason reason, Throwable cause) {
        return new CustomResponse(reason.status(), PLAIN_TEXT, reason.text() + "\n", cause);
    }

    /** @param detail appended to the response body in parentheses */
    static CustomResponse of(RejectionReason reason, String detail, Throwable cause) {
        return new CustomResponse(
                reason.status(), PLAIN_TEXT, reason.text() + " (" + LogText.oneLine(detail) + ")\n", cause);
    }

    private static CustomResponse repeat(RequestKind kind, RejectionResponse response, Throwable cause) {
        // WIRE: etcd interprets any 403 or 410 to mean that it has been removed from the cluster, and any 2xx to mean
        // that the peer accepted the request.
        boolean meansRemoval =
                response.status() == HttpStatus.FORBIDDEN_403 || response.status() == HttpStatus.GONE_410;
        if (HttpStatus.isSuccess(response.status()) || (meansRemoval && !(cause instanceof RemovedMemberException))) {
            String text = response.body().strip();
            return of(
                    RejectionReason.NOT_A_MEMBER,
                    "it responded with " + response.status() + (text.isEmpty() ? "" : " " + LogText.quoted(text)),
                    cause);
        }
        Map<String, List<String>> headers = new LinkedHashMap<>();
        // The transport adds this header to every stream response.
        headers.put(Protocol.ACCEL_BUFFERING, List.of());
        if (kind == RequestKind.POST && !response.namesCluster()) {
            // Omit the cluster ID, so that the sender does not mistake a proxy's response for the member's.
            headers.put(Protocol.CLUSTER_ID, List.of());
        }
        response.headers().forEach((name, values) -> {
            if (!name.equalsIgnoreCase(Protocol.SERVER_VERSION)) {
                headers.put(name, values);
            } else if (ServerVersion.isWellFormed(values.get(0))) {
                // WIRE: etcd parses the version before checking the status, and crashes on a malformed one.
                headers.put(name, List.of(ServerVersion.withoutPrefix(values.get(0))));
            }
        });
        return new CustomResponse(response.status(), headers, response.body(), cause);
    }
}
