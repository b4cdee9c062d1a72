package dev.rafthttp.internal.tls;

/** A file does not hold what it should. The message continues a sentence that begins with the file's name. */
final class UnusableException extends Exception {
    UnusableException(String problem) {
        super(problem);
    }

    UnusableException(String problem, Throwable cause) {
        super(problem, cause);
    }

    /** What is wrong. */
    String problem() {
        return String.valueOf(getMessage());
    }
}
