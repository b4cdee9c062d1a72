package dev.rafthttp.conformance.cases;

/** Thrown when the implementation violates a protocol rule. The message describes the observed behavior. */
public final class ProtocolViolationException extends Exception {
    ProtocolViolationException(String message) {
        super(message);
    }
}
