package dev.rafthttp.internal.protocol;

import java.util.List;
import java.util.Map;

/**
 * A failure for which the application has chosen the HTTP response. The transport neither counts nor logs it. A
 * snapshot receiver passes it as the cause of its rejection, and it then applies only to etcd's single request.
 */
public final class CustomResponse extends RuntimeException {
    private final int status;
    private final transient Map<String, List<String>> headers;
    private final String body;

    /** @param headers replace the transport's headers of the same names. An empty list removes a header */
    public CustomResponse(int status, Map<String, List<String>> headers, String body, Throwable cause) {
        super(cause.getMessage(), cause, false, false);
        this.status = status;
        this.headers = headers;
        this.body = body;
    }

    /** Returns a failure that closes the connection without a response. */
    public static CustomResponse abort(Throwable cause) {
        return new CustomResponse(0, Map.of(), "", cause);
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
