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

/** Recognizes the requests that have passed a proxy. */
final class Proxies {
    private Proxies() {}

    /** Proxies name the client, or, as HAProxy and all that speak HTTP/2 do, write the names of headers in lower case. */
    static boolean hasPassedOne(HttpFields headers) {
        return headers.contains(HttpHeader.X_FORWARDED_FOR)
                || headers.contains(HttpHeader.FORWARDED)
                || headers.contains(HttpHeader.VIA)
                || hasChangedNames(headers);
    }

    private static boolean hasChangedNames(HttpFields headers) {
        HttpField instance = headers.getField(Protocol.INSTANCE);
        return instance != null && !instance.getName().equals(Protocol.INSTANCE);
    }

    /**
     * WIRE: if HAProxy 2.6 reads {@code 100 Continue} and the headers of a chunked response together, it often ends that response at
     * once. So what may be HAProxy gets only the 200. Call before the first read of a request that is accepted.
     */
    static void omitContinueForHaproxy(Request request, Response response) {
        if (request.getConnectionMetaData().getHttpVersion() != HttpVersion.HTTP_1_1
                || !hasChangedNames(request.getHeaders())) {
            return;
        }
        // Without 100, Jetty does not keep the connection, and would end the body by closing it, which looks like a
        // cut.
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
