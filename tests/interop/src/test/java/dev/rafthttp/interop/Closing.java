package dev.rafthttp.interop;

import java.util.List;

/** Closes multiple resources, continuing after failures. */
final class Closing {
    private Closing() {}

    /** Closes the resources in order. Failures are thrown at the end as suppressed exceptions. */
    static void all(List<? extends AutoCloseable> these) {
        IllegalStateException failed = null;
        for (AutoCloseable each : these) {
            try {
                each.close();
            } catch (Exception e) {
                if (failed == null) {
                    failed = new IllegalStateException("not everything could be closed");
                }
                failed.addSuppressed(e);
            }
        }
        if (failed != null) {
            throw failed;
        }
    }
}
