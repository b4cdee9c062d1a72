package dev.rafthttp.admin.http;

import org.eclipse.jetty.http.HttpStatus;

/** A request is refused with a status other than 400. The message names the wrong value and what is expected. */
public final class RejectedRequestException extends IllegalArgumentException {
    private final int status;

    private RejectedRequestException(int status, String message) {
        super(message);
        this.status = status;
    }

    /** The body is too large. */
    public static RejectedRequestException tooLarge(String message) {
        return new RejectedRequestException(HttpStatus.PAYLOAD_TOO_LARGE_413, message);
    }

    /** The type or encoding of the body is not accepted. */
    static RejectedRequestException unsupported(String message) {
        return new RejectedRequestException(HttpStatus.UNSUPPORTED_MEDIA_TYPE_415, message);
    }

    /** The request needs an option that was not given. */
    public static RejectedRequestException forbidden(String message) {
        return new RejectedRequestException(HttpStatus.FORBIDDEN_403, message);
    }

    /** The request contradicts the present state. */
    public static RejectedRequestException conflict(String message) {
        return new RejectedRequestException(HttpStatus.CONFLICT_409, message);
    }

    /** The HTTP status of the response. */
    public int status() {
        return status;
    }
}
