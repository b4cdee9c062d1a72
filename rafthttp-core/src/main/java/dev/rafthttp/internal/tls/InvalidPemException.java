package dev.rafthttp.internal.tls;

/** Thrown for invalid file content. The message is a predicate that follows the file name, such as "is encrypted". */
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
