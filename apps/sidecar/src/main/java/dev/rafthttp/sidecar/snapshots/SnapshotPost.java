package dev.rafthttp.sidecar.snapshots;

import com.google.gson.JsonObject;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.http.BodyType;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.RejectionLog;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.admin.http.RequestBody;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.messages.FrameBatch;
import dev.rafthttp.sidecar.messages.Outgoing;
import dev.rafthttp.sidecarclient.internal.NodeFrameDecoder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Fields;
import org.eclipse.jetty.util.IO;
import org.eclipse.jetty.util.UrlEncoded;
import org.jspecify.annotations.Nullable;

/**
 * Handles one {@code POST /v1/snapshots} without blocking: reads the message frame, exposes the rest of the body as a
 * {@link BodySource}, and responds exactly once.
 *
 * <p>One thread at a time reads the frame. After that, any thread may respond, even while another is reading the data.
 */
final class SnapshotPost implements RequestBody.Sink, NodeFrameDecoder.Sink {
    private static final String FORMAT =
            "; the body must be a big-endian u64 length, the MsgSnap, and the snapshot data";

    private final Request request;
    private final Response response;
    private final Callback callback;
    private final MemberId member;
    private final NodeFrameDecoder decoder;
    private final BiConsumer<RoutedMessage, SnapshotPost> sender;
    private final AtomicBoolean responded = new AtomicBoolean();

    private Optional<String> file = Optional.empty();
    private @Nullable RoutedMessage message;
    private volatile @Nullable BodySource data;

    /** @param sender receives the decoded message, and is responsible for completing the post */
    SnapshotPost(
            Request request,
            Response response,
            Callback callback,
            Outgoing outgoing,
            BiConsumer<RoutedMessage, SnapshotPost> sender) {
        this.request = request;
        this.response = response;
        this.callback = callback;
        this.sender = sender;
        member = outgoing.member();
        decoder = outgoing.newDecoder();
    }

    void start() {
        try {
            BodyType.check(request, FrameBatch.CONTENT_TYPE);
            file = fileOf(request);
        } catch (IllegalArgumentException e) {
            reject(Json.statusOf(e), String.valueOf(e.getMessage()));
            return;
        }
        new RequestBody(request, this).run();
    }

    private static Optional<String> fileOf(Request request) {
        String query = Objects.requireNonNullElse(request.getHttpURI().getQuery(), "");
        Fields fields = new Fields(true);
        try {
            UrlEncoded.decodeUtf8To(query, fields);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("invalid query string: malformed percent-encoding or UTF-8", e);
        }
        List<String> names = fields.getValuesOrEmpty("file");
        // Reject unknown parameters. Otherwise, a misspelled "file" parameter would send a snapshot without data.
        if (names.size() > 1 || fields.getSize() != names.size()) {
            throw new IllegalArgumentException(
                    "invalid query " + query + ": only a single file parameter is supported");
        }
        return names.stream().findFirst();
    }

    /** Returns the name of the snapshot data file, or empty if the data is in the body. */
    Optional<String> file() {
        return file;
    }

    /** Returns the rest of the request body, which is closed when the response is sent. */
    BodySource data() {
        return Objects.requireNonNull(data);
    }

    @Override
    public boolean bytes(ByteBuffer arrived) {
        try {
            return consume(arrived);
        } catch (FrameTooLargeException e) {
            reject(HttpStatus.PAYLOAD_TOO_LARGE_413, e.getMessage() + FORMAT);
        } catch (CorruptFrameException e) {
            reject(HttpStatus.BAD_REQUEST_400, e.getMessage() + FORMAT);
        } catch (MemoryLimitException e) {
            rejectUnavailable(e.getMessage() + "; send a smaller message or retry later");
        } catch (IllegalArgumentException e) {
            reject(Json.statusOf(e), String.valueOf(e.getMessage()));
        }
        return false;
    }

    /**
     * Consumes body bytes and returns whether to keep reading. If the data is in the body, reading stops after the
     * frame.
     */
    private boolean consume(ByteBuffer arrived) {
        if (message == null) {
            decoder.decode(arrived, this);
        }
        if (file.isPresent() && arrived.hasRemaining()) {
            throw new IllegalArgumentException("unexpected data at offset " + decoder.offset()
                    + ": with ?file, the body must contain only the message frame");
        }
        if (message == null || file.isPresent()) {
            return true;
        }
        send(message, ByteBuffer.wrap(BufferUtil.toArray(arrived)));
        return false;
    }

    @Override
    public void end() {
        try {
            if (message == null) {
                throw new IllegalArgumentException(
                        "truncated first frame: body ends at offset " + decoder.offset() + FORMAT);
            }
            send(message, BufferUtil.EMPTY_BUFFER);
        } catch (IllegalArgumentException e) {
            reject(Json.statusOf(e), String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void failed(Throwable cause) {
        if (stopReading()) {
            Rejections.unreadable(request, response, callback, cause, decoder.offset(), Json::errorOf);
        }
    }

    /** @param first the snapshot data that arrived together with the frame */
    private void send(RoutedMessage snapshot, ByteBuffer first) {
        long size = request.getLength() < 0 ? SnapshotSource.UNKNOWN_SIZE : request.getLength() - decoder.offset();
        data = new BodySource(Content.Chunk.from(first, false), request, size);
        decoder.close();
        // Ignore idle timeouts: the body is not read while the snapshot is queued or the peer is slow. The transport
        // has its own timeout.
        request.addIdleTimeoutListener(timeout -> false);
        sender.accept(snapshot, this);
    }

    /** Stores the message and stops the decoder, because the rest of the body is raw snapshot data, not frames. */
    @Override
    public boolean message(Message first, int encodedBytes) {
        message = RoutedMessage.of(first);
        return false;
    }

    @Override
    public boolean envelope(Envelope first, int encodedBytes) {
        message = RoutedMessage.sentBy(member, first);
        return false;
    }

    /** Responds with 202 once the whole body has been read, unless a response was already sent. */
    void accept(String id) {
        if (stopReading()) {
            Json.respond(response, callback, HttpStatus.ACCEPTED_202, SnapshotIds.json(id));
        }
    }

    /** Responds with 502 after a failed transfer, unless a response was already sent. */
    void fail(String id, String reason) {
        JsonObject error = SnapshotIds.json(id);
        error.addProperty("error", "failed to send snapshot: " + reason);
        respondEarly(HttpStatus.BAD_GATEWAY_502, error);
    }

    void reject(int status, String error) {
        RejectionLog.record(request, status, error);
        respondEarly(status, Json.errorOf(error));
    }

    /** Rejects the request with 503 and {@code Retry-After}. */
    void rejectUnavailable(String error) {
        response.getHeaders().put(HttpHeader.RETRY_AFTER, 1L);
        reject(HttpStatus.SERVICE_UNAVAILABLE_503, error);
    }

    /** Responds before the whole body has been read, and then discards the rest of the body. */
    private void respondEarly(int status, JsonObject json) {
        if (stopReading()) {
            Callback discard = Rejections.lingering(request, response, callback);
            BodySource rest = data;
            Callback written = rest == null
                    ? discard
                    : Callback.from(
                            () -> rest.whenReleased(discard::succeeded),
                            failure -> rest.whenReleased(() -> discard.failed(failure)));
            Json.respond(response, written, status, json);
        }
    }

    /** Stops reading the body. Returns true only for the first caller, which must then complete the exchange. */
    private boolean stopReading() {
        if (responded.getAndSet(true)) {
            return false;
        }
        decoder.close();
        IO.close(data);
        return true;
    }
}
