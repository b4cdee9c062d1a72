package dev.rafthttp.conformance.cases;

import org.opentest4j.TestAbortedException;

/** The implementation declines an optional part of the protocol, in the way that the protocol says. The case is skipped. */
public final class NotOfferedException extends TestAbortedException {
    NotOfferedException(String part) {
        super("the implementation does not offer " + part);
    }
}
