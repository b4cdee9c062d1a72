package dev.rafthttp.sidecar.messages;

import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Delivers received messages to the node, either through a streaming response or by posting them. Thread-safe. */
public interface NodeLink extends AutoCloseable {
    void start();

    /** Describes what the node must do to attach, for use in the readiness error. */
    String attachCondition();

    /** Returns whether all messages dequeued from the inbox have been delivered. */
    boolean isIdle();

    /** Handles {@code GET /v1/messages}. */
    void read(Request request, Response response, Callback callback);

    /** Handles {@code GET /v1/messages/snapshots}. */
    void readSnapshots(Request request, Response response, Callback callback);

    @Override
    void close();
}
