package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.admin.http.AcceptHeader;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.json.MessageJson;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings messages to the newest reader of {@code GET /v1/messages}. There is only one reader at a time. Any thread.
 *
 * <p>This object is always the inbox's consumer. It signals the reader in {@link #current}. No message is overlooked
 * when readers change: a thread that brings a message first puts it into the inbox, and then reads {@link #current}. A
 * new reader first becomes current, and then looks into the inbox. One of the two therefore sees the other.
 */
public final class Readers implements NodeLink, NodeInbox.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Readers.class);

    private final NodeInbox inbox;
    private final AtomicReference<@Nullable NodeReader> current = new AtomicReference<>();

    public Readers(NodeInbox inbox) {
        this.inbox = inbox;
    }

    @Override
    public void start() {
        inbox.consumer(this);
    }

    @Override
    public void signal() {
        NodeReader reader = current.get();
        if (reader != null) {
            reader.signal();
        }
    }

    @Override
    public boolean takeDirectly(Envelope envelope) {
        NodeReader reader = current.get();
        return reader != null && reader.collect(envelope);
    }

    /** Makes a request the reader, in place of the one before. */
    @Override
    public void read(Request request, Response response, Callback callback) {
        Optional<String> type =
                AcceptHeader.negotiate(request, response, callback, FrameBatch.CONTENT_TYPE, MessageJson.CONTENT_TYPE);
        if (type.isEmpty() || !Json.begins(request, response, callback, type.get())) {
            return;
        }
        EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
        MessageBatch batch = type.get().equals(FrameBatch.CONTENT_TYPE) ? new FrameBatch() : new JsonBatch();
        // The connection closes with the response. This also tells a reader that it was replaced.
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        NodeReader reader = new NodeReader(
                inbox,
                batch,
                response,
                callback,
                connection,
                request.getComponents().getExecutor(),
                this::close);
        request.addIdleTimeoutListener(ignored -> false);
        NodeReader before = current.getAndSet(reader);
        if (before != null) {
            LOG.info("a newer reader, at {}, takes over", connection.getRemoteSocketAddress());
            before.close();
        }
        try {
            reader.open();
        } catch (RuntimeException | Error e) {
            current.compareAndSet(reader, null);
            throw e;
        }
    }

    private void close(NodeReader reader) {
        // Not if a newer reader has become current.
        current.compareAndSet(reader, null);
        reader.close();
    }

    @Override
    public boolean isAttached() {
        return current.get() != null;
    }

    @Override
    public String expected() {
        return "a reader of GET /v1/messages";
    }

    @Override
    public boolean isIdle() {
        NodeReader reader = current.get();
        return reader == null || reader.isIdle();
    }

    /** Ends the reader. */
    @Override
    public void close() {
        NodeReader reader = current.get();
        if (reader != null) {
            close(reader);
        }
    }
}
