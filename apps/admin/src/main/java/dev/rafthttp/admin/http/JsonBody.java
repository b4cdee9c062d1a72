package dev.rafthttp.admin.http;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.StrictJson;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Reads a small JSON object from a request body without blocking. Confined to the reading thread. */
public final class JsonBody implements RequestBody.Sink {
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
        new RequestBody(request, new JsonBody(request, response, callback, expected, handler)).run();
    }

    @Override
    public boolean bytes(ByteBuffer arrived) {
        if (body.size() + arrived.remaining() > MAX_BYTES) {
            reject(RejectedRequestException.tooLarge("request body exceeds the limit of " + MAX_BYTES + " bytes"));
            return false;
        }
        byte[] copy = new byte[arrived.remaining()];
        arrived.get(copy);
        body.writeBytes(copy);
        return true;
    }

    @Override
    public void end() {
        try {
            handler.accept(object());
        } catch (IllegalArgumentException | CannotRunException e) {
            reject(e);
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

    @Override
    public void failed(Throwable cause) {
        Rejections.unreadable(request, response, callback, cause, body.size(), Json::errorOf);
    }
}
