package dev.rafthttp.conformance.cases;

import org.opentest4j.TestAbortedException;

/** Thrown to skip a case when the implementation correctly declines an optional protocol feature. */
public final class UnsupportedFeatureException extends TestAbortedException {
    UnsupportedFeatureException(String part) {
        super("the implementation does not support " + part);
    }
}
