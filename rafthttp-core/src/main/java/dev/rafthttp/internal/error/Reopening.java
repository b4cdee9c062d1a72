package dev.rafthttp.internal.error;

/**
 * The close cause of a stream that ended gracefully and is expected to reopen, for example with new certificates. It is
 * not a failure and is never thrown. A relay may keep the other half of the stream open in the meantime.
 */
public final class Reopening extends RuntimeException {
    public Reopening() {
        super("stream closed for reopening", null, false, false);
    }
}
