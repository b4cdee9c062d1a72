package dev.rafthttp.sidecar.messages;

import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Brings received messages to the node. Either the node reads them, or they are posted to it. Any thread. */
public interface NodeLink extends AutoCloseable {
    /** Begins to deliver. */
    void start();

    /** Whether the node takes messages, as far as is known. */
    boolean isAttached();

    /** What must happen before {@link #isAttached} becomes true, for people. */
    String expected();

    /** Whether all messages that were taken from the inbox have been handed over. */
    boolean isIdle();

    /** Handles {@code GET /v1/messages}. */
    void read(Request request, Response response, Callback callback);

    @Override
    void close();
}
