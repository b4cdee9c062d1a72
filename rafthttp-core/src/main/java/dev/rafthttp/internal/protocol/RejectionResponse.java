package dev.rafthttp.internal.protocol;

import dev.rafthttp.ClusterId;
import dev.rafthttp.internal.protocol.RejectionReason.Meaning;
import dev.rafthttp.internal.protocol.RejectionReason.RequestKind;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An error response to a stream request or post, classified once for everything that reacts to it. It is the cause of
 * the transport's exception, where {@link #of} finds it, and is kept verbatim so that a relay can forward it.
 *
 * <p>A web server or proxy at the peer's address could return any status, so most conclusions require a cluster ID.
 */
public final class RejectionResponse extends Exception {
    private final int status;
    private final transient Map<String, List<String>> headers;
    private final String body;
    private final @Nullable RejectionReason stated;
    private final boolean namesCluster;
    private final boolean isFromMember;

    /**
     * @param cluster this member's cluster ID
     * @param headers the end-to-end headers, in response order
     * @param body the response text. A body that is longer than any valid response from a member is truncated
     */
    public RejectionResponse(ClusterId cluster, int status, Map<String, List<String>> headers, String body) {
        super("status " + status, null, false, false);
        this.status = status;
        Map<String, List<String>> copy = new LinkedHashMap<>();
        headers.forEach((name, values) -> copy.put(name, new ArrayList<>(values)));
        this.headers = copy;
        this.body = body;
        stated = RejectionReason.statedBy(status, body.strip()).orElse(null);
        namesCluster = header(Protocol.CLUSTER_ID) != null;
        isFromMember = RejectionReason.isFromMember(cluster, this::header);
    }

    /** Returns the response that has caused a failure, or empty if there was none. */
    public static Optional<RejectionResponse> of(Throwable failure) {
        return failure.getCause() instanceof RejectionResponse response ? Optional.of(response) : Optional.empty();
    }

    public int status() {
        return status;
    }

    public Map<String, List<String>> headers() {
        return headers;
    }

    public String body() {
        return body;
    }

    /** Returns the first value of a header, or null. The name is case-insensitive. */
    public @Nullable String header(String name) {
        return headers.entrySet().stream()
                .filter(header -> header.getKey().equalsIgnoreCase(name))
                .flatMap(header -> header.getValue().stream())
                .findFirst()
                .orElse(null);
    }

    /** Returns whether the response carries the ID of any cluster. A proxy's does not. */
    public boolean namesCluster() {
        return namesCluster;
    }

    /** Returns whether the response carries this cluster's ID. */
    public boolean isFromMember() {
        return isFromMember;
    }

    /** Returns the reason that a member of any cluster has stated, or empty if the text is not recognized. */
    public Optional<RejectionReason> reason() {
        return namesCluster ? Optional.ofNullable(stated) : Optional.empty();
    }

    /** Returns what the response means for the sender. Only a cluster ID mismatch is trusted from another cluster. */
    public Meaning meaning(RequestKind kind) {
        Meaning claimed = RejectionReason.claimed(kind, status, body.strip());
        boolean isTrusted = switch (claimed) {
            case OTHER_CLUSTER -> namesCluster;
            // WIRE: a member includes its version in every stream response, but never in a post response.
            case REMOVED -> isFromMember && (kind == RequestKind.POST || header(Protocol.SERVER_VERSION) != null);
            default -> isFromMember;
        };
        return isTrusted ? claimed : Meaning.UNREACHABLE;
    }

    /** Returns whether the status, from a member or a proxy, means that the member is temporarily unavailable. */
    public boolean isUnavailable() {
        return status >= 502 && status <= 504;
    }

    /** Returns false for a response that concerns only its request, such as a proxy's rejection of streams. */
    public boolean meansDown() {
        return isFromMember
                ? stated == RejectionReason.NO_NODE || stated == RejectionReason.NOT_RUNNING
                : isUnavailable();
    }

    /** Returns whether a member of any cluster has responded, and knows the request's path and method. */
    public boolean isUnderstood() {
        return namesCluster
                && status != RejectionReason.METHOD_NOT_ALLOWED.status()
                && (status != RejectionReason.NOT_FOUND.status()
                        || body.startsWith(RejectionReason.SENDER_NOT_FOUND.text()));
    }

    /**
     * Returns whether the response proves that the member did not accept the request. Any other response, such as a
     * proxy's 504, leaves the message in doubt.
     */
    public boolean isDefinite() {
        return status >= 400
                && namesCluster
                && stated != RejectionReason.OUTCOME_UNKNOWN
                && stated != RejectionReason.NOT_A_MEMBER;
    }

    /** Returns whether the member rejected a snapshot because its disk is full. */
    public boolean isOutOfSpace() {
        // WIRE: etcd has no status for this, and a node's own failure to store a snapshot has none. Both append
        // the text of ENOSPC, which Go never translates.
        return stated == RejectionReason.INSUFFICIENT_STORAGE
                || (stated != null && body.toLowerCase(Locale.ROOT).contains("no space left on device"));
    }
}
