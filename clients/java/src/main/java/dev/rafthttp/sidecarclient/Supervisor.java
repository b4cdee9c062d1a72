package dev.rafthttp.sidecarclient;

import dev.rafthttp.RaftTransportException;
import java.util.function.Consumer;

/**
 * Stops the client when one of its tasks ends with an error that nothing has handled. A queue or a thread may then be
 * stuck, and the client would look connected but receive nothing. Thread-safe.
 */
final class Supervisor {
    /** Enough heap to stop the client, and for the application to react. */
    private static final int HEADROOM_BYTES = 256 << 10;

    private static final int RETRY_MILLIS = 100;

    private final Consumer<RaftTransportException> stop;

    /** @param stop called again if it runs out of memory */
    Supervisor(Consumer<RaftTransportException> stop) {
        this.stop = stop;
    }

    private static final class ClientFailedException extends RaftTransportException {
        ClientFailedException(Throwable cause) {
            super("a task of the sidecar client failed: " + cause, cause);
        }

        @Override
        public boolean isPermanent() {
            return true;
        }
    }

    Runnable wrap(Runnable task) {
        return () -> run(task);
    }

    void run(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            stopWhenHeapAllows(e);
            throw e;
        }
    }

    /** The usual cause is that the application has filled the heap, and stopping needs memory too. */
    private void stopWhenHeapAllows(Throwable cause) {
        while (true) {
            try {
                byte[] unusedProbe = new byte[HEADROOM_BYTES];
                stop.accept(new ClientFailedException(cause));
                return;
            } catch (OutOfMemoryError stillFull) {
                pause();
            }
        }
    }

    private static void pause() {
        try {
            Thread.sleep(RETRY_MILLIS);
        } catch (InterruptedException | OutOfMemoryError retryNow) {
            // The task is ending anyway. Even linking this call can run out of memory.
        }
    }
}
