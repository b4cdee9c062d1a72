package dev.rafthttp.kvstore.kv;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.jetty.LingeringClose;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Components;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Reads the body of a {@code PUT}, which is one value, into memory. A body that is too large is refused, and the rest
 * discarded.
 */
final class ValueBody implements ContentReader.Sink {
    private final Request request;
    private final Response response;
    private final Callback callback;
    private final Consumer<ByteString> taker;
    private final ContentReader reader;
    private ByteString.Output value = ByteString.newOutput();
    private boolean isRefused;

    /** Receives the rest of a refused body. Null until the refusal has been written. */
    private volatile @Nullable LingeringClose rest;

    private ValueBody(Request request, Response response, Callback callback, Consumer<ByteString> taker) {
        this.request = request;
        this.response = response;
        this.callback = callback;
        this.taker = taker;
        this.reader = new ContentReader(request, request.getComponents().getExecutor(), this);
    }

    /**
     * Reads a value, or refuses the request.
     *
     * @param taker receives the value, and responds to the request
     */
    static void read(Request request, Response response, Callback callback, Consumer<ByteString> taker) {
        if (request.getLength() > KvServer.MAX_VALUE_BYTES) {
            Components components = request.getComponents();
            refuse(
                    response,
                    LingeringClose.lingering(
                            request.getHeaders(),
                            response.getHeaders(),
                            request,
                            connection(request),
                            components.getExecutor(),
                            components.getScheduler(),
                            callback));
        } else {
            new ValueBody(request, response, callback, taker).reader.start();
        }
    }

    private static EndPoint connection(Request request) {
        return request.getConnectionMetaData().getConnection().getEndPoint();
    }

    private static void refuse(Response response, Callback written) {
        response.setStatus(HttpStatus.PAYLOAD_TOO_LARGE_413);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "text/plain; charset=utf-8");
        Content.Sink.write(response, true, "a value has at most " + KvServer.MAX_VALUE_BYTES + " bytes\n", written);
    }

    @Override
    public boolean bytes(ByteBuffer arrived) throws IOException {
        LingeringClose unwanted = rest;
        if (unwanted != null) {
            return unwanted.bytes(arrived);
        }
        if (value.size() + arrived.remaining() <= KvServer.MAX_VALUE_BYTES) {
            byte[] some = new byte[arrived.remaining()];
            arrived.get(some);
            value.write(some, 0, some.length);
            return true;
        }
        if (!isRefused) {
            isRefused = true;
            value = ByteString.newOutput(0);
            response.getHeaders().put(HttpHeader.CONNECTION, "close");
            refuse(response, Callback.from(this::refused, this::unheard));
        }
        return false;
    }

    private void refused() {
        rest = LingeringClose.limited(
                connection(request), request.getComponents().getScheduler(), callback);
        reader.resume();
    }

    private void unheard(Throwable cause) {
        LingeringClose unread = new LingeringClose(connection(request), callback);
        unread.failed(cause);
        rest = unread;
        reader.resume();
    }

    @Override
    public void end() {
        LingeringClose unwanted = rest;
        if (unwanted != null) {
            unwanted.end();
        } else {
            taker.accept(value.toByteString());
        }
    }

    @Override
    public void failed(Throwable cause) {
        LingeringClose unwanted = rest;
        if (unwanted != null) {
            unwanted.failed(cause);
        } else {
            Response.writeError(request, response, callback, cause);
        }
    }
}
