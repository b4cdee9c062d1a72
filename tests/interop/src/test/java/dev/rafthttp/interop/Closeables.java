package dev.rafthttp.interop;

import java.util.List;

/** Closes multiple resources, continuing after failures. */
final class Closeables {
    private Closeables() {}

    /**
     * Closes the resources in order. If any of them fail to close, throws a single exception with each failure attached
     * as a suppressed exception.
     */
    static void closeAll(List<? extends AutoCloseable> resources) {
        IllegalStateException failure = null;
        for (AutoCloseable resource : resources) {
            try {
                resource.close();
            } catch (Exception e) {
                if (failure == null) {
                    failure = new IllegalStateException("failed to close one or more resources");
                }
                failure.addSuppressed(e);
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
