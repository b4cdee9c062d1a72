package dev.rafthttp.sidecar.snapshots;

import com.google.gson.JsonObject;
import dev.rafthttp.CorruptFrameException;
import dev.rafthttp.Envelope;
import dev.rafthttp.FrameTooLargeException;
import dev.rafthttp.MemberId;
import dev.rafthttp.MemoryLimitException;
import dev.rafthttp.admin.http.BodyType;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.RefusalLog;
import dev.rafthttp.admin.http.RefusedBody;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.messages.FrameBatch;
import dev.rafthttp.sidecar.messages.Outgoing;
import dev.rafthttp.sidecarclient.protocol.NodeFrameDecoder;
import dev.rafthttp.spi.AsyncSnapshotData;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Fields;
import org.eclipse.jetty.util.UrlEncoded;
import org.eclipse.jetty.util.thread.Invocable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One {@code POST /v1/snapshots}. Its body is a frame with the message, followed by the snapshot data. This class is the
 * stream from which the snapshot data is read. If the request names a file, the body is only the frame.
 *
 * <p>Message and snapshot data are read as they arrive, and no thread waits for the node. The request gets a response when the
 * whole snapshot data has been read, or when sending fails before that. An event later tells whether the peer has taken the
 * snapshot.
 *
 * <p>One thread at a time reads. Any thread may end the request, also while another one reads.
 */
final class PostedSnapshot extends AsyncSnapshotData implements NodeFrameDecoder.Sink {
    private static final Logger LOG = LoggerFactory.getLogger(PostedSnapshot.class);

    private static final LogLimiter SHORTAGES = new LogLimiter(System::nanoTime);

    private final Request request;
    private final Response response;
    private final Callback callback;
    private final BiConsumer<Routed, PostedSnapshot> sender;
    private final MemberId member;
    private final NodeFrameDecoder decoder;

    private @Nullable Routed message;

    /**
     * Whether the chunk in which the message ended has become {@link #left}. Belongs to the thread that reads the
     * message.
     */
    private boolean kept;

    private Optional<String> file = Optional.empty();

    /** Null until the sending begins. */
    private volatile SnapshotEvents.@Nullable Sending sending;

    private final AtomicLong read = new AtomicLong();

    // Guarded by this.
    private boolean responded;

    /**
     * What has arrived of the snapshot data and has not been read. At first, this is what came together with the message.
     */
    private Content.@Nullable Chunk left;

    /** Is run when more has arrived. Null unless Jetty has been asked for more. */
    private @Nullable Runnable arrived;

    /**
     * @param outgoing gives a decoder for the message, which is closed after that, or when the request fails
     * @param sender takes the message, and this object with the snapshot data
     */
    PostedSnapshot(
            Request request,
            Response response,
            Callback callback,
            Outgoing outgoing,
            BiConsumer<Routed, PostedSnapshot> sender) {
        this.request = request;
        this.response = response;
        this.callback = callback;
        member = outgoing.member();
        decoder = outgoing.newDecoder();
        this.sender = sender;
    }

    /** Reads the message and gives it to the sender, or refuses the request. */
    void begin() {
        try {
            BodyType.check(request, FrameBatch.CONTENT_TYPE);
            file = fileOf(request);
        } catch (IllegalArgumentException e) {
            refuse(Json.statusOf(e), String.valueOf(e.getMessage()));
            return;
        }
        readMessage();
    }

    private static Optional<String> fileOf(Request request) {
        Fields query = new Fields(true);
        try {
            UrlEncoded.decodeUtf8To(
                    Objects.requireNonNullElse(request.getHttpURI().getQuery(), ""), query);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("the query is not percent-encoded UTF-8: expected ?file=NAME", e);
        }
        List<String> names = query.getValuesOrEmpty("file");
        // A misspelt name would send a snapshot without data.
        if (names.size() > 1 || query.getSize() != names.size()) {
            throw new IllegalArgumentException(
                    "query " + request.getHttpURI().getQuery() + ": expected ?file=NAME, or none");
        }
        return names.stream().findFirst();
    }

    /** The name of the file with the snapshot data; empty if the data is in the body. */
    Optional<String> file() {
        return file;
    }

    private void readMessage() {
        try {
            readChunks();
        } catch (RuntimeException | Error e) {
            // Jetty would only log it, and leave the request open.
            release();
            decoder.close();
            callback.failed(e);
            if (e instanceof RuntimeException) {
                // An Error is logged by the guard of all requests.
                LOG.error("a request failed: {} {}", request.getMethod(), request.getHttpURI(), e);
            }
        }
    }

    private void readChunks() {
        while (true) {
            Content.Chunk chunk = request.read();
            if (chunk == null) {
                request.demand(this::readMessage);
                return;
            }
            if (Content.Chunk.isFailure(chunk)) {
                if (Content.Chunk.isFailure(chunk, true)) {
                    decoder.close();
                    RefusedBody.unreadable(
                            request, response, callback, chunk.getFailure(), decoder.offset(), Json::errorOf);
                    return;
                }
                // A timeout, because nothing came for a long time. That costs only the connection, so it may go on.
                continue;
            }
            try {
                if (!takes(chunk)) {
                    return;
                }
            } finally {
                if (!kept) {
                    chunk.release();
                }
            }
        }
    }

    /** Reads what has arrived. Returns false if the message is complete or the request has been refused. */
    private boolean takes(Content.Chunk chunk) {
        ByteBuffer arrived = chunk.getByteBuffer();
        try {
            if (message == null) {
                decoder.decode(arrived, this);
            }
        } catch (FrameTooLargeException e) {
            refuseFrame(HttpStatus.PAYLOAD_TOO_LARGE_413, e.getMessage());
            return false;
        } catch (CorruptFrameException | IllegalArgumentException e) {
            refuseFrame(HttpStatus.BAD_REQUEST_400, e.getMessage());
            return false;
        } catch (MemoryLimitException e) {
            decoder.close();
            busy("the message exceeds the memory limit in the heap of "
                    + Runtime.getRuntime().maxMemory() + " bytes: send a smaller message, or try again later");
            long suppressed = SHORTAGES.acquire();
            if (suppressed >= 0) {
                LOG.warn(
                        "memory limit exceeded for the message of a snapshot of the node: {}; {} more since the last"
                                + " such line",
                        e.getMessage(),
                        suppressed);
            }
            return false;
        }
        Routed whole = message;
        if (whole != null && file.isPresent() && arrived.hasRemaining()) {
            refuse(
                    HttpStatus.BAD_REQUEST_400,
                    "the body goes on at offset " + decoder.offset()
                            + ": expected only a frame, because a file is named");
            return false;
        }
        if (whole != null && (file.isEmpty() || chunk.isLast())) {
            kept = true;
            decoder.close();
            keep(chunk);
            sender.accept(whole, this);
            return false;
        }
        if (chunk.isLast()) {
            refuseFrame(
                    HttpStatus.BAD_REQUEST_400,
                    "the body ends at offset " + decoder.offset() + ", within its first frame:"
                            + " expected a big-endian u64 length, a Message of type MsgSnap, and the snapshot data");
            return false;
        }
        return true;
    }

    private void refuseFrame(int status, @Nullable String error) {
        refuse(status, error + "; the body is a big-endian u64 length, that many bytes of a message, and the data");
    }

    /** Stops the decoder, because what follows is snapshot data. */
    @Override
    public boolean message(Message first, int encodedBytes) {
        message = Routed.of(first);
        return false;
    }

    @Override
    public boolean envelope(Envelope first, int encodedBytes) {
        message = Routed.sentBy(member, first);
        return false;
    }

    /** The length of the snapshot data, or -1 if the request does not tell the length of its body. */
    long dataBytes() {
        return request.getLength() < 0 ? -1 : request.getLength() - decoder.offset();
    }

    /** The sending begins. From now on, the snapshot data is read. */
    void sending(SnapshotEvents.Sending events) {
        sending = events;
        // Nothing is read while the snapshot waits for its turn, or for a slow peer. The transport has a timeout of its
        // own.
        request.addIdleTimeoutListener(timeout -> false);
    }

    /** The sidecar needs nothing more of this request. */
    void accepted() {
        respond(HttpStatus.ACCEPTED_202, SnapshotsApi.id(events().id()));
    }

    private SnapshotEvents.Sending events() {
        return Objects.requireNonNull(sending);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        int count = read(one, 0, 1);
        return count < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        int count = take(buffer, offset, length);
        if (count < 0) {
            events().setTotal(read.get());
            accepted();
        } else {
            read.addAndGet(count);
        }
        return count;
    }

    private synchronized void keep(Content.Chunk chunk) {
        left = chunk;
    }

    @Override
    public boolean isReadable(Runnable ready) {
        synchronized (this) {
            if (responded || hasLeft()) {
                return true;
            }
            arrived = ready;
        }
        request.demand(Invocable.from(Invocable.InvocationType.NON_BLOCKING, this::arrived));
        return false;
    }

    private void arrived() {
        Runnable ready;
        synchronized (this) {
            ready = arrived;
            arrived = null;
        }
        if (ready != null) {
            ready.run();
        }
    }

    /** Whether a read would not have to wait, because there are bytes, or the end, or a failure. */
    private boolean hasLeft() {
        while (true) {
            Content.Chunk chunk = left;
            if (chunk == null) {
                chunk = request.read();
                left = chunk;
                if (chunk == null) {
                    return false;
                }
            }
            if (chunk.hasRemaining() || chunk.isLast() || Content.Chunk.isFailure(chunk)) {
                return true;
            }
            release();
        }
    }

    private synchronized void release() {
        Content.Chunk chunk = left;
        left = null;
        if (chunk != null) {
            chunk.release();
        }
    }

    /** Reads bytes that have arrived. Returns -1 at the end. */
    private synchronized int take(byte[] buffer, int offset, int length) throws IOException {
        if (responded) {
            throw new IOException("the response has been sent");
        }
        if (!hasLeft()) {
            throw new IOException("nothing has arrived: read only when isReadable returns true");
        }
        Content.Chunk chunk = Objects.requireNonNull(left);
        if (Content.Chunk.isFailure(chunk)) {
            throw new IOException("the snapshot data cannot be read: " + chunk.getFailure(), chunk.getFailure());
        }
        if (!chunk.hasRemaining()) {
            return -1;
        }
        return chunk.get(buffer, offset, length);
    }

    /** The sending has ended. */
    void ended(@Nullable Throwable failure) {
        Throwable cause = failure instanceof CompletionException wrapped && wrapped.getCause() != null
                ? wrapped.getCause()
                : failure;
        if (cause == null) {
            events().finished();
            accepted();
        } else {
            events().failed(String.valueOf(cause.getMessage()));
            notSent(String.valueOf(cause.getMessage()));
        }
    }

    /**
     * Tells the node that the sending has failed. To be called before the transport is closed, which would tell it too
     * late.
     */
    void giveUp() {
        String reason = "the sidecar is stopping, and the snapshot was not sent within --shutdown-grace";
        events().givenUp(reason);
        notSent(reason);
    }

    private void notSent(String reason) {
        JsonObject error = SnapshotsApi.id(events().id());
        error.addProperty("error", "the snapshot was not sent: " + reason);
        respond(HttpStatus.BAD_GATEWAY_502, error);
    }

    void refuse(int status, String error) {
        RefusalLog.refused(request, status, error);
        respond(status, Json.errorOf(error));
    }

    /** Refuses the request for now. */
    void busy(String error) {
        response.getHeaders().put(HttpHeader.RETRY_AFTER, 1L);
        refuse(HttpStatus.SERVICE_UNAVAILABLE_503, error);
    }

    private void respond(int status, JsonObject json) {
        synchronized (this) {
            if (responded) {
                return;
            }
            responded = true;
            decoder.close();
            release();
        }
        if (status == HttpStatus.ACCEPTED_202) {
            Json.respond(response, callback, status, json);
        } else {
            Callback rest = RefusedBody.lingering(request, response, callback);
            Json.respond(
                    response,
                    Callback.from(
                            () -> afterDemand(rest::succeeded), failure -> afterDemand(() -> rest.failed(failure))),
                    status,
                    json);
        }
    }

    /**
     * Runs a task that may ask Jetty for more bytes, or end the exchange. If Jetty has already been asked, the task waits until it has
     * called back.
     */
    private void afterDemand(Runnable task) {
        synchronized (this) {
            if (arrived != null) {
                arrived = task;
                return;
            }
        }
        task.run();
    }
}
