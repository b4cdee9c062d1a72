package dev.rafthttp.internal.server;

import com.google.protobuf.ByteString;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;

/** A response that {@link ReplayGuard} can replay. {@link Exchanges} records it just before writing it. */
record RecordedResponse(int status, HttpFields headers, ByteString body) {
    private static final String ATTRIBUTE = RecordedResponse.class.getName();

    /**
     * The size limit for a recorded body, which bounds the memory use of the request history. Locally generated
     * responses are a single line.
     */
    private static final int MAX_BODY_BYTES = 1024;

    private record Recording(CompletableFuture<Optional<RecordedResponse>> result) {}

    /** @param result completed with the response, or with an empty value if no response was sent or it was too large */
    static void startRecording(HttpServletRequest request, CompletableFuture<Optional<RecordedResponse>> result) {
        request.setAttribute(ATTRIBUTE, new Recording(result));
        Request.addCompletionListener(
                ServletContextRequest.getServletContextRequest(request), failure -> result.complete(Optional.empty()));
    }

    /** Records the response if recording was started for this exchange. Only the first call has an effect. */
    static void record(AsyncContext exchange, ByteBuffer body) {
        if (exchange.getRequest().getAttribute(ATTRIBUTE) instanceof Recording recording
                && !recording.result.isDone()) {
            Response response = Exchanges.response(exchange);
            recording.result.complete(
                    body.remaining() > MAX_BODY_BYTES
                            ? Optional.empty()
                            : Optional.of(new RecordedResponse(
                                    response.getStatus(),
                                    HttpFields.build(response.getHeaders()).asImmutable(),
                                    ByteString.copyFrom(body.duplicate()))));
        }
    }

    /** Records that an exchange ends without a response. */
    static void recordNone(AsyncContext exchange) {
        if (exchange.getRequest().getAttribute(ATTRIBUTE) instanceof Recording recording) {
            recording.result.complete(Optional.empty());
        }
    }

    /** Writes this response like {@link Exchanges#respond}. */
    void replay(AsyncContext exchange, Runnable then) {
        Response response = Exchanges.response(exchange);
        response.setStatus(status);
        headers.stream()
                .filter(field -> field.getHeader() != HttpHeader.CONNECTION)
                .forEach(response.getHeaders()::put);
        Exchanges.respond(exchange, body.asReadOnlyByteBuffer(), then);
    }
}
