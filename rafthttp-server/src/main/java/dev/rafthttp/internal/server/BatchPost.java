package dev.rafthttp.internal.server;

import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.receive.BatchReceiver;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Batch.Position;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.nio.ByteBuffer;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles one batch of a stream: buffers the request body, passes it to the stream's receiver, and responds. */
final class BatchPost {

    private static final Logger LOG = LoggerFactory.getLogger(BatchPost.class);
    private static final Pattern ID = Pattern.compile("[A-Za-z0-9-]{1,64}");
    private static final Pattern OFFSET = Pattern.compile("\\d{1,18}");

    /** The batch headers of a request. */
    record Headers(String id, long offset, Position position) {

        static Headers of(HttpServletRequest request) throws RejectedException {
            String id = header(request, Protocol.STREAM_ID, ID, "1 to 64 letters, digits and hyphens");
            long offset = Long.parseLong(header(request, Protocol.OFFSET, OFFSET, "a decimal number"));
            String positionHeader = request.getHeader(Protocol.POSITION);
            Position position = positionHeader == null
                    ? Position.MIDDLE
                    : switch (positionHeader) {
                        case "first" -> Position.FIRST;
                        case "last" -> Position.LAST;
                        default ->
                            throw invalid(Protocol.POSITION + " " + LogText.quoted(positionHeader)
                                    + ": expected first or last");
                    };
            long length = request.getContentLengthLong();
            BodyBuffer.checkLength(length, Protocol.MAX_BATCH_BYTES);
            if (position != Position.MIDDLE && length > 0) {
                throw invalid(positionHeader + " batch must be empty, but has Content-Length " + length);
            }
            if (position == Position.FIRST && offset != 0) {
                throw invalid("first batch must start at offset 0, not " + offset);
            }
            return new Headers(id, offset, position);
        }

        private static String header(HttpServletRequest request, String name, Pattern pattern, String expected)
                throws RejectedException {
            String value = request.getHeader(name);
            if (value == null || !pattern.matcher(value).matches()) {
                throw invalid(name + " " + LogText.quoted(value) + ": expected " + expected);
            }
            return value;
        }
    }

    private BatchPost() {}

    /**
     * Reads the batch body asynchronously and passes it to the stream.
     *
     * @param charge accounts for the body's memory until the body is passed to the stream
     */
    static void read(
            PeerEnvironment environment,
            Rejections rejections,
            HttpServletRequest request,
            Headers headers,
            BatchReceiver stream,
            Quota.Charge charge) {
        AsyncContext exchange = Exchanges.open(request);
        BodyBuffer body = new BodyBuffer(environment, Protocol.MAX_BATCH_BYTES, request.getContentLengthLong(), charge);
        Runnable onComplete = () -> {
            charge.close();
            ByteBuffer bytes = ByteBuffer.wrap(body.take().toByteArray());
            stream.receive(new Batch(headers.offset, headers.position, bytes), responder(rejections, exchange));
        };
        body.read(request, environment.executor(), onComplete, cause -> {
            charge.close();
            rejections.rejectOrAbort(exchange, cause);
        });
    }

    private static RejectedException invalid(String reason) {
        return RejectedException.explained(RejectionReason.INVALID_BATCH, reason);
    }

    /** Returns a responder that writes the result of a batch to the exchange. */
    static BatchReceiver.Responder responder(Rejections rejections, AsyncContext exchange) {
        return new BatchReceiver.Responder() {
            @Override
            public void respond(Batch.Response result) {
                Acknowledgement ack = result.acknowledgement();
                ignoreIfCompleted(() -> {
                    HttpServletResponse response = (HttpServletResponse) exchange.getResponse();
                    response.setHeader(
                            Protocol.ACK, ack.delivered() + " " + ack.rejected() + " " + ack.linkHeartbeats());
                    boolean hasBody = !ack.droppedGroups().isEmpty();
                    int consumed = hasBody ? HttpServletResponse.SC_OK : HttpServletResponse.SC_NO_CONTENT;
                    int status = result.isConsumed() ? consumed : HttpServletResponse.SC_ACCEPTED;
                    if (!hasBody) {
                        Exchanges.respond(exchange, status);
                    } else {
                        response.setStatus(status);
                        response.setContentType(Protocol.OCTETS);
                        Exchanges.respond(exchange, ack.encodeGroups(), () -> Exchanges.complete(exchange));
                    }
                });
            }

            @Override
            public void reject(RejectionReason rejection, String reason) {
                ignoreIfCompleted(() -> rejections.reject(exchange, Rejection.of(rejection, reason)));
            }
        };
    }

    /** Writes a response unless the request was already aborted, for example by an HTTP/2 reset. */
    private static void ignoreIfCompleted(Runnable respond) {
        try {
            respond.run();
        } catch (IllegalStateException e) {
            LOG.debug("request already completed after a connection failure", e);
        }
    }
}
