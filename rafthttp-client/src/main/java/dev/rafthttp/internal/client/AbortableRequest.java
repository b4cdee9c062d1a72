package dev.rafthttp.internal.client;

import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.jspecify.annotations.Nullable;

/**
 * A request that any thread may abort while another thread is sending it. This wrapper is needed because Jetty's {@code
 * send} throws without notifying the listener if the request is aborted concurrently.
 */
final class AbortableRequest {
    private final Request request;
    private final AtomicReference<@Nullable Throwable> abortCause = new AtomicReference<>();
    private volatile boolean sent;

    AbortableRequest(Request request) {
        this.request = request;
    }

    /**
     * Sends the request. Must be called only once.
     *
     * @param listener called once with the result, even if the request was already aborted
     */
    void send(Response.CompleteListener listener) {
        request.send(listener);
        // This method sets the flag and then reads the cause, while abort() sets the cause and then reads the flag. At
        // least one of them therefore sees the other's write and aborts the request.
        sent = true;
        Throwable cause = abortCause.get();
        if (cause != null) {
            request.abort(cause);
        }
    }

    /** Aborts the exchange if it is still active, and closes its connection. Thread-safe; the first cause wins. */
    void abort(Throwable cause) {
        if (abortCause.compareAndSet(null, cause) && sent) {
            request.abort(cause);
        }
    }

    /** Returns whether the request is waiting for a connection. With TLS, it has one before the handshake. */
    boolean isConnecting() {
        return request.getConnection() == null && request.getAbortCause() == null;
    }

    Request request() {
        return request;
    }
}
