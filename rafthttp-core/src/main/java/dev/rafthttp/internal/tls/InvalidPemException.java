package dev.rafthttp.internal.tls;

/**
 * Thrown when a TLS file has invalid content. The message is a phrase such as "is encrypted", which the caller appends
 * to the file name.
 */
final class InvalidPemException extends Exception {
    InvalidPemException(String problem) {
        super(problem);
    }

    InvalidPemException(String problem, Throwable cause) {
        super(problem, cause);
    }

    String problem() {
        return String.valueOf(getMessage());
    }
}
