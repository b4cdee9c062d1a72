package dev.rafthttp.internal.server;

import dev.rafthttp.internal.protocol.Protocol;
import java.nio.ByteBuffer;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.server.HttpStream;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/** Detects proxied requests and works around proxy quirks. */
final class Proxies {
    private Proxies() {}

    /**
     * Returns whether a request passed through a proxy. A proxied request has forwarding headers, or has header names
     * that were converted to lowercase by HAProxy or an HTTP/2 proxy.
     */
    static boolean isProxied(HttpFields headers) {
        return headers.contains(HttpHeader.X_FORWARDED_FOR)
                || headers.contains(HttpHeader.FORWARDED)
                || headers.contains(HttpHeader.VIA)
                || hasRewrittenHeaderNames(headers);
    }

    private static boolean hasRewrittenHeaderNames(HttpFields headers) {
        HttpField field = headers.getField(Protocol.INCARNATION);
        return field != null && !field.getName().equals(Protocol.INCARNATION);
    }

    /**
     * Suppresses the {@code 100 Continue} response if the client may be HAProxy. Must be called before the body of an
     * accepted request is read.
     *
     * <p>WIRE: HAProxy 2.6 often truncates a chunked response if it receives the final headers in the same read as the
     * {@code 100 Continue}.
     */
    static void omitContinueForHaproxy(Request request, Response response) {
        if (request.getConnectionMetaData().getHttpVersion() != HttpVersion.HTTP_1_1
                || !hasRewrittenHeaderNames(request.getHeaders())) {
            return;
        }
        // Force chunked encoding. Without a 100 response, Jetty would end the body by closing the connection, which the
        // client would mistake for an abort.
        response.getHeaders().put(HttpHeader.TRANSFER_ENCODING, HttpHeaderValue.CHUNKED);
        request.addHttpStreamWrapper(stream -> new HttpStream.Wrapper(stream) {
            @Override
            public void send(
                    MetaData.Request metaData,
                    MetaData.@Nullable Response status,
                    boolean isLast,
                    ByteBuffer content,
                    Callback callback) {
                if (status != null && status.getStatus() == HttpStatus.CONTINUE_100) {
                    callback.succeeded();
                } else {
                    super.send(metaData, status, isLast, content, callback);
                }
            }
        });
    }
}
