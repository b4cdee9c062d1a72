package dev.rafthttp.sidecar.messages;

import dev.rafthttp.admin.http.AcceptHeader;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.json.MessageJson;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Delivers messages to clients of {@code GET /v1/messages}. The most recent client is the attached node for as long as
 * its response is open. Thread-safe.
 */
public final class Readers implements NodeLink {
    private static final String INLINE_DATA = "snapshot-data=inline";

    private final NodeAttachment attachment;
    private final Set<NodeReader> open = ConcurrentHashMap.newKeySet();

    public Readers(NodeAttachment attachment) {
        this.attachment = attachment;
    }

    @Override
    public void start() {}

    @Override
    public void read(Request request, Response response, Callback callback) {
        HttpURI uri = request.getHttpURI();
        String query = uri == null ? null : uri.getQuery();
        if (query != null && !query.isEmpty() && !query.equals(INLINE_DATA)) {
            Json.error(
                    response,
                    callback,
                    HttpStatus.BAD_REQUEST_400,
                    "invalid query: the only supported parameter is " + INLINE_DATA);
            return;
        }
        begin(request, response, callback).ifPresent(batch -> {
            NodeInbox inbox = attachment.attach(INLINE_DATA.equals(query));
            serve(inbox, batch, false, request, response, callback);
        });
    }

    @Override
    public void readSnapshots(Request request, Response response, Callback callback) {
        Optional<NodeInbox> inbox = attachment.inbox();
        if (inbox.isEmpty()) {
            Json.error(response, callback, HttpStatus.CONFLICT_409, "no node is attached; open GET /v1/messages first");
            return;
        }
        begin(request, response, callback)
                .ifPresent(batch -> serve(inbox.get(), batch, true, request, response, callback));
    }

    /**
     * Negotiates the message format and starts the streaming response. Returns empty if the request has already been
     * answered and no messages should be streamed.
     */
    private static Optional<MessageBatch> begin(Request request, Response response, Callback callback) {
        return AcceptHeader.negotiate(request, response, callback, FrameBatch.CONTENT_TYPE, MessageJson.CONTENT_TYPE)
                .filter(type -> Json.startStream(request, response, callback, type))
                .map(type -> type.equals(FrameBatch.CONTENT_TYPE) ? new FrameBatch() : new JsonBatch());
    }

    private void serve(
            NodeInbox inbox,
            MessageBatch batch,
            boolean snapshotsOnly,
            Request request,
            Response response,
            Callback callback) {
        // Close the connection when the response ends, so that a reader notices when it has been replaced.
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        request.addIdleTimeoutListener(ignored -> false);
        Consumer<NodeReader> onClose = reader -> {
            open.remove(reader);
            if (snapshotsOnly) {
                inbox.removeSnapshotConsumer(reader);
            } else {
                attachment.detach(inbox, "connection closed");
            }
            reader.end();
        };
        NodeReader reader = new NodeReader(
                inbox,
                batch,
                snapshotsOnly,
                response,
                callback,
                request.getConnectionMetaData().getConnection().getEndPoint(),
                request.getComponents().getExecutor(),
                onClose);
        open.add(reader);
        if (snapshotsOnly) {
            inbox.setSnapshotConsumer(reader);
        } else {
            inbox.setConsumer(reader);
        }
        try {
            reader.open();
        } catch (RuntimeException | Error e) {
            onClose.accept(reader);
            throw e;
        }
    }

    @Override
    public String attachCondition() {
        return "a GET /v1/messages request";
    }

    @Override
    public boolean isIdle() {
        return open.stream().allMatch(NodeReader::isDrained);
    }

    /** Does nothing, because each reader is closed when its node is detached. */
    @Override
    public void close() {}
}
