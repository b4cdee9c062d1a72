package dev.rafthttp.conformance.cases;

/** The implementation declines an optional part of the protocol, in the way that the protocol says. The case is skipped. */
public final class NotOfferedException extends Exception {
    NotOfferedException(String part) {
        super("does not offer " + part);
    }
}
