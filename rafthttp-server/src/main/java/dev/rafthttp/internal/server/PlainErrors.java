package dev.rafthttp.internal.server;

import dev.rafthttp.internal.protocol.RejectionReason;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * An error handler that responds to unknown paths and malformed requests with one line of plain text, like Go's server.
 */
public final class PlainErrors implements Request.Handler {
    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        int status = response.getStatus();
        String text = status + " " + HttpStatus.getMessage(status) + "\n";
        if (status == HttpStatus.NOT_FOUND_404) {
            RejectionReason unknown = RejectionReason.ofUnknownPath(
                    String.valueOf(request.getHttpURI().getPath()));
            response.setStatus(unknown.status());
            text = unknown.text() + "\n";
        }
        byte[] line = text.getBytes(StandardCharsets.US_ASCII);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "text/plain;charset=utf-8");
        response.getHeaders().put("X-Content-Type-Options", "nosniff");
        response.getHeaders().put(HttpHeader.CONTENT_LENGTH, line.length);
        response.write(true, ByteBuffer.wrap(line), callback);
        return true;
    }
}
