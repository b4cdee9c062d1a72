package dev.rafthttp.admin.http;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.StrictJson;
import dev.rafthttp.internal.jetty.ContentReader;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads a small JSON object from a request body without blocking. Used by one thread at a time. */
public final class JsonBody implements ContentReader.Sink {
    private static final Logger LOG = LoggerFactory.getLogger(JsonBody.class);

    private static final int MAX_BYTES = 64 << 10;

    private final Request request;
    private final Response response;
    private final Callback callback;
    private final String expected;
    private final Consumer<JsonObject> handler;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();

    private JsonBody(
            Request request, Response response, Callback callback, String expected, Consumer<JsonObject> handler) {
        this.request = request;
        this.response = response;
        this.callback = callback;
        this.expected = expected;
        this.handler = handler;
    }

    /**
     * Parses the body and passes it to a handler, which must send the response. Rejects bodies that are not a JSON
     * object or exceed 64 KiB. {@link Json#statusOf} maps the handler's exceptions to error responses.
     *
     * @param expected a description of the expected object, for error messages
     */
    public static void read(
            Request request, Response response, Callback callback, String expected, Consumer<JsonObject> handler) {
        try {
            BodyType.check(request, MessageJson.CONTENT_TYPE);
        } catch (RejectedRequestException e) {
            Rejections.reject(request, response, callback, Json.statusOf(e), String.valueOf(e.getMessage()));
            return;
        }
        JsonBody body = new JsonBody(request, response, callback, expected, handler);
        new ContentReader(request, request.getComponents().getExecutor(), body).start();
    }

    @Override
    public boolean bytes(ByteBuffer buffer) {
        if (body.size() + buffer.remaining() > MAX_BYTES) {
            throw RejectedRequestException.tooLarge("request body exceeds the limit of " + MAX_BYTES + " bytes");
        }
        body.writeBytes(BufferUtil.toArray(buffer));
        return true;
    }

    @Override
    public void failed(Throwable cause) {
        if (cause instanceof RejectedRequestException rejection) {
            reject(rejection);
        } else {
            Rejections.unreadable(request, response, callback, cause, body.size());
        }
    }

    @Override
    public void end() {
        // Leave the selector thread, because a handler may write to disk.
        request.getComponents().getExecutor().execute(this::handle);
    }

    private void handle() {
        try {
            handler.accept(object());
        } catch (IllegalArgumentException | CannotRunException e) {
            reject(e);
        } catch (RuntimeException | Error e) {
            callback.failed(e);
            LOG.error("failed to handle {} {}", request.getMethod(), request.getHttpURI(), e);
        }
    }

    private JsonObject object() {
        JsonElement element;
        try {
            element = StrictJson.parse(ByteBuffer.wrap(body.toByteArray()));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("invalid request body: " + e.getMessage() + "; expected " + expected, e);
        }
        if (!element.isJsonObject()) {
            throw new IllegalArgumentException("request body is not a JSON object; expected " + expected);
        }
        return element.getAsJsonObject();
    }

    private void reject(RuntimeException cause) {
        Rejections.reject(request, response, callback, Json.statusOf(cause), String.valueOf(cause.getMessage()));
    }
}
