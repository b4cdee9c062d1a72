package dev.rafthttp.internal.tls;

/** A file does not hold what it should. The message continues a sentence that begins with the file's name. */
final class InvalidPemException extends Exception {
    InvalidPemException(String problem) {
        super(problem);
    }

    InvalidPemException(String problem, Throwable cause) {
        super(problem, cause);
    }

    /** What is wrong. */
    String problem() {
        return String.valueOf(getMessage());
    }
}
