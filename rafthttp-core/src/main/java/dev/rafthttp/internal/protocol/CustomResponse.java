package dev.rafthttp.internal.protocol;

import java.util.List;
import java.util.Map;

/**
 * A failure for which the application has chosen the HTTP response, usually one that the relay passes on verbatim.
 * The transport neither counts nor logs it.
 */
public final class CustomResponse extends RuntimeException {
    private final int status;
    private final transient Map<String, List<String>> headers;
    private final String body;
    private final RejectionReason uploadRejection;

    /** @param headers replace the transport's headers of the same names. An empty list removes a header */
    public CustomResponse(int status, Map<String, List<String>> headers, String body, Throwable cause) {
        this(status, headers, body, cause, RejectionReason.OUTCOME_UNKNOWN);
    }

    private CustomResponse(
            int status,
            Map<String, List<String>> headers,
            String body,
            Throwable cause,
            RejectionReason uploadRejection) {
        super(cause.getMessage(), cause, false, false);
        this.status = status;
        this.headers = headers;
        this.body = body;
        this.uploadRejection = uploadRejection;
    }

    /** Returns a failure that closes the connection without a response. */
    public static CustomResponse abort(Throwable cause) {
        return new CustomResponse(0, Map.of(), "", cause);
    }

    /** Returns the failure of a snapshot. Only etcd's single request gets this response; an upload gets the reason. */
    public CustomResponse forSnapshot(RejectionReason reason) {
        return new CustomResponse(status, headers, body, this, reason);
    }

    RejectionReason uploadRejection() {
        return uploadRejection;
    }

    public boolean isAbort() {
        return status == 0;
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
}
