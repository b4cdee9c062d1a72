package dev.rafthttp.relay.proxy;

import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.RejectionReason.RequestKind;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the response to a request that could not be forwarded. The next hop's response is repeated unless it would
 * mislead the sender.
 */
final class ErrorResponses {
    private static final Logger LOG = LoggerFactory.getLogger(ErrorResponses.class);

    private ErrorResponses() {}

    /** Returns the next hop's response, or else the one that etcd uses for the failure. */
    static Rejection forStream(Throwable cause) {
        LOG.debug("rejected a stream request: {}", cause.getMessage());
        return Rejection.behind(cause)
                .map(response -> repeat(RequestKind.STREAM, response, cause))
                .orElseGet(() -> of(
                        RejectionReason.of(RequestKind.STREAM, cause).orElse(RejectionReason.PEER_UNREACHABLE), cause));
    }

    /** Returns the next hop's response. If there is none, the connection closes as if the member were down. */
    static Rejection forPost(Throwable cause) {
        LOG.debug("failed to forward a post: {}", cause.getMessage());
        return Rejection.behind(cause)
                .map(response -> repeat(RequestKind.POST, response, cause))
                .orElseGet(() -> Rejection.abort(cause));
    }

    static Rejection of(RejectionReason reason, Throwable cause) {
        return of(reason, null, cause);
    }

    /** @param explanation appended to the response body in parentheses */
    static Rejection of(RejectionReason reason, @Nullable String explanation, Throwable cause) {
        Rejection own = Rejection.of(reason, "", explanation);
        return Rejection.relayed(own.status(), own.headers(), own.body(), cause);
    }

    private static Rejection repeat(RequestKind kind, Rejection response, Throwable cause) {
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
        return Rejection.relayed(response.status(), headers, response.body(), cause);
    }
}
