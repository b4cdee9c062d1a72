package dev.rafthttp.internal.protocol;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A peer's error response to a stream request or post, kept so that a relay can forward it. Attached as the cause of
 * the corresponding transport exception.
 */
public final class RejectionResponse extends Exception {
    private final int status;
    private final transient Map<String, List<String>> headers;
    private final String body;

    /**
     * @param headers the end-to-end headers, in response order
     * @param body the response text. A body that is longer than any valid response from a member is truncated
     */
    public RejectionResponse(int status, Map<String, List<String>> headers, String body) {
        super("status " + status, null, false, false);
        this.status = status;
        Map<String, List<String>> copy = new LinkedHashMap<>();
        headers.forEach((name, values) -> copy.put(name, new ArrayList<>(values)));
        this.headers = copy;
        this.body = body;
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

    /**
     * Returns whether the response proves that the member did not accept the request. Any other response, such as a
     * proxy's 504, leaves the message in doubt.
     */
    public boolean isDefinite() {
        return status >= 400
                && header(Protocol.CLUSTER_ID) != null
                && RejectionReason.statedBy(status, body.strip())
                        .filter(stated ->
                                stated == RejectionReason.OUTCOME_UNKNOWN || stated == RejectionReason.NOT_A_MEMBER)
                        .isEmpty();
    }

    /** Returns whether the member rejected a snapshot because its disk is full. */
    public boolean isOutOfSpace() {
        // WIRE: etcd has no status for this, and a node's own failure to store a snapshot has none. Both append
        // the text of ENOSPC, which Go never translates.
        return RejectionReason.statedBy(status, body.strip())
                .filter(stated -> stated == RejectionReason.INSUFFICIENT_STORAGE
                        || body.toLowerCase(Locale.ROOT).contains("no space left on device"))
                .isPresent();
    }

    /** Returns the first value of a header, or null. The name is case-insensitive. */
    public @Nullable String header(String name) {
        return headers.entrySet().stream()
                .filter(header -> header.getKey().equalsIgnoreCase(name))
                .flatMap(header -> header.getValue().stream())
                .findFirst()
                .orElse(null);
    }
}
