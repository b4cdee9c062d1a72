package dev.rafthttp.admin.http;

import org.eclipse.jetty.http.HttpStatus;

/** A request is refused with a status other than 400. The message names the wrong value and what is expected. */
public final class RefusedRequestException extends IllegalArgumentException {
    private final int status;

    private RefusedRequestException(int status, String message) {
        super(message);
        this.status = status;
    }

    /** The body is too large. */
    public static RefusedRequestException tooLarge(String message) {
        return new RefusedRequestException(HttpStatus.PAYLOAD_TOO_LARGE_413, message);
    }

    /** The type or encoding of the body is not accepted. */
    static RefusedRequestException unsupported(String message) {
        return new RefusedRequestException(HttpStatus.UNSUPPORTED_MEDIA_TYPE_415, message);
    }

    /** The request needs an option that was not given. */
    public static RefusedRequestException forbidden(String message) {
        return new RefusedRequestException(HttpStatus.FORBIDDEN_403, message);
    }

    /** The request contradicts the present state. */
    public static RefusedRequestException conflict(String message) {
        return new RefusedRequestException(HttpStatus.CONFLICT_409, message);
    }

    /** The HTTP status of the response. */
    public int status() {
        return status;
    }
}
