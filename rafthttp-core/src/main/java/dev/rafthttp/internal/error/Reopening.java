package dev.rafthttp.internal.error;

/**
 * Why a stream has closed that is about to be opened again, with newer certificates. It is no failure, and is never
 * thrown. A relay may keep the other half open meanwhile. The next stream is likely, but not certain.
 */
public final class Reopening extends RuntimeException {
    /** Has no stack trace. */
    public Reopening() {
        super("the stream is opened again", null, false, false);
    }
}
