package dev.rafthttp.internal.error;

/**
 * Indicates that a stream was closed gracefully and is expected to reopen, for example with new certificates. This
 * exception is only passed as a close cause: it is never thrown and does not indicate a failure. A relay may keep the
 * other half of the stream open in the meantime.
 */
public final class GracefulClose extends RuntimeException {
    public GracefulClose() {
        super("stream closed so that it can be reopened", null, false, false);
    }
}
