package dev.rafthttp.sidecar.messages;

import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Delivers received messages to the node, which either reads them or has them posted to it. Thread-safe. */
public interface NodeLink extends AutoCloseable {
    /** Starts delivering. */
    void start();

    /** Describes what must happen for a node to be attached. */
    String expected();

    /** Returns whether all messages that were taken from the inbox have been handed over. */
    boolean isIdle();

    /** Handles {@code GET /v1/messages}. */
    void read(Request request, Response response, Callback callback);

    /** Handles {@code GET /v1/messages/snapshots}. */
    void readSnapshots(Request request, Response response, Callback callback);

    @Override
    void close();
}
