package dev.rafthttp.admin.http;

import org.eclipse.jetty.http.HttpStatus;

/** Thrown to reject a request with a status other than 400. */
public final class RejectedRequestException extends IllegalArgumentException {
    private final int status;

    private RejectedRequestException(int status, String message) {
        super(message);
        this.status = status;
    }

    /** Returns an exception with status 413, for an oversized body. */
    public static RejectedRequestException tooLarge(String message) {
        return new RejectedRequestException(HttpStatus.PAYLOAD_TOO_LARGE_413, message);
    }

    /** Returns an exception with status 415, for an unsupported media type or encoding. */
    static RejectedRequestException unsupported(String message) {
        return new RejectedRequestException(HttpStatus.UNSUPPORTED_MEDIA_TYPE_415, message);
    }

    /** Returns an exception with status 409, for a request that conflicts with the current state. */
    public static RejectedRequestException conflict(String message) {
        return new RejectedRequestException(HttpStatus.CONFLICT_409, message);
    }

    /** Returns the HTTP status code. */
    public int status() {
        return status;
    }
}
