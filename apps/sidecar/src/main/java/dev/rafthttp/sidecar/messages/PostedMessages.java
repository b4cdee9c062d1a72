package dev.rafthttp.sidecar.messages;

import com.google.gson.JsonObject;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.internal.NodeFrameDecoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Sends and counts the messages of one {@code POST /v1/messages}, and writes the response. Confined to the thread that
 * reads the body.
 *
 * <p>An invalid message does not affect the others. Only a framing error aborts the request, because the start of the
 * next message is then unknown.
 */
final class PostedMessages {
    /**
     * The maximum length of an error message. Messages are truncated because a parser error can quote the whole input,
     * and error messages are retained in events and in the status document.
     */
    private static final int MAX_ERROR_CHARACTERS = 400;

    private final Outgoing outgoing;
    private final LargeSnapshot.Factory largeSnapshots;
    private final Request request;
    private final Response response;
    private final Callback callback;
    private final int suspensions;

    /** The first error message for each drop reason. */
    private final Map<String, String> reasons = new LinkedHashMap<>();

    private final List<Envelope> unflushed = new ArrayList<>();
    private long accepted;
    private long dropped;
    private @Nullable Failure firstUnreadable;

    /** @param reasons the first error message for each drop reason; absent if nothing was dropped */
    private record Summary(
            Optional<String> error, long accepted, long dropped, Optional<Map<String, String>> reasons) {}

    private record Failure(int status, String error) {}

    PostedMessages(
            Outgoing outgoing,
            LargeSnapshot.Factory largeSnapshots,
            Request request,
            Response response,
            Callback callback) {
        this.outgoing = outgoing;
        this.largeSnapshots = largeSnapshots;
        this.request = request;
        this.response = response;
        this.callback = callback;
        this.suspensions = outgoing.suspensions();
    }

    /** Sends a message, or drops it if it is invalid. */
    void send(RoutedMessage message) {
        if (!validate(message)) {
            return;
        }
        if (outgoing.send(message, unflushed)) {
            accepted++;
        } else {
            notQueued(message);
        }
    }

    private boolean validate(RoutedMessage message) {
        DropReason reason = outgoing.check(message);
        if (reason != null) {
            drop(reason, message, outgoing.explain(reason, message));
        }
        return reason == null;
    }

    private void notQueued(RoutedMessage message) {
        dropped++;
        reasons.computeIfAbsent(
                "not_queued",
                any -> "cannot queue message for peer " + Long.toHexString(message.to())
                        + MessageText.ofGroup(message.group()) + "; see the drop counters in GET /v1/status");
    }

    /** Starts spooling a MsgSnap of the given encoded size to disk. */
    LargeSnapshot newLargeSnapshot(long bytes) {
        return largeSnapshots.create(bytes);
    }

    /**
     * Sends a fully spooled snapshot, or drops it if it is invalid. Blocks.
     *
     * @param outline the snapshot's route and leading fields
     */
    void send(LargeSnapshot snapshot, RoutedMessage outline) {
        RoutedMessage routed;
        try {
            routed = new RoutedMessage(outline.group(), outline.from(), outline.to(), snapshot.parse());
        } catch (IOException | FrameTooLargeException e) {
            snapshot.close();
            if (e instanceof FrameTooLargeException) {
                unreadable(DropReason.TOO_LARGE, outline, String.valueOf(e.getMessage()));
            } else if (e instanceof InvalidProtocolBufferException) {
                unreadable(DropReason.MALFORMED, outline, "invalid MsgSnap: " + e.getMessage());
            } else {
                unreadable(
                        DropReason.SPOOL_FAILED,
                        outline,
                        "cannot spool the snapshot to disk (--snapshot-dir): " + Failures.brief(e));
            }
            return;
        }
        Message message = routed.message();
        if (message.getType() != MessageType.MsgSnap
                || message.getTo() != outline.message().getTo()) {
            snapshot.close();
            unreadable(DropReason.MALFORMED, outline, "invalid MsgSnap: the type and recipient fields must come first");
        } else if (!validate(routed)) {
            snapshot.close();
        } else if (snapshot.send(routed)) {
            accepted++;
        } else {
            notQueued(routed);
        }
    }

    /**
     * Drops a message that could not be decoded.
     *
     * @param outline the fields that could be read
     */
    void unreadable(DropReason reason, RoutedMessage outline, String cause) {
        String error = LogText.shortened(cause, MAX_ERROR_CHARACTERS);
        if (firstUnreadable == null) {
            int status = switch (reason) {
                case TOO_LARGE -> HttpStatus.PAYLOAD_TOO_LARGE_413;
                case MEMORY_LIMIT -> HttpStatus.SERVICE_UNAVAILABLE_503;
                case SPOOL_FAILED -> HttpStatus.INSUFFICIENT_STORAGE_507;
                default -> HttpStatus.BAD_REQUEST_400;
            };
            firstUnreadable = new Failure(status, error);
        }
        drop(reason, outline, error);
    }

    private void drop(DropReason reason, RoutedMessage message, String error) {
        dropped++;
        reasons.putIfAbsent(reason.label(), error);
        outgoing.unsent().add(reason, message, error);
    }

    /** Notifies the sending member that the node has dropped some of its messages for the given group. */
    void overflow(long group, MemberId sender) {
        outgoing.overflow(group, sender);
    }

    /** Starts writing the queued messages. Call after each read from the body. */
    void flush() {
        outgoing.flush(unflushed);
    }

    /** Returns the local member ID. */
    MemberId member() {
        return outgoing.member();
    }

    /** Returns a decoder for a framed body, which the caller must close. */
    NodeFrameDecoder newDecoder() {
        return outgoing.newDecoder();
    }

    /** Returns an account that tracks the memory used to parse a JSON body. The caller must close the account. */
    NodeFrameDecoder.Memory newCharge() {
        return outgoing.newCharge();
    }

    /** Returns whether a shutdown or suspension has interrupted the request. If so, call {@link #respondEarly}. */
    boolean isInterrupted() {
        return outgoing.isClosing() || outgoing.suspensions() != suspensions;
    }

    /** Responds to an {@linkplain #isInterrupted interrupted} request before its body has been read completely. */
    void respondEarly() {
        if (outgoing.isClosing()) {
            Rejections.respond(request, response, callback, HttpStatus.OK_200, summary(Optional.empty()));
        } else {
            reject(
                    HttpStatus.SERVICE_UNAVAILABLE_503,
                    "rejected the remaining messages as stale because the sidecar was suspended");
        }
    }

    /**
     * Sends the response after the whole body has been read. Responds with an error if no message was accepted and at
     * least one could not be decoded.
     */
    void respond() {
        if (accepted == 0 && firstUnreadable != null) {
            reject(firstUnreadable.status, firstUnreadable.error);
        } else {
            Json.respond(response, callback, HttpStatus.OK_200, summary(Optional.empty()));
        }
    }

    /** Responds with an error. Includes the message counts, because earlier messages have already been sent. */
    void reject(int status, String error) {
        Rejections.reject(request, response, callback, status, summary(Optional.of(error)));
    }

    /**
     * Fails a request whose body cannot be read.
     *
     * @param offset the number of body bytes read so far
     */
    void failed(Throwable cause, long offset) {
        Rejections.unreadable(request, response, callback, cause, offset, error -> summary(Optional.of(error)));
    }

    private JsonObject summary(Optional<String> error) {
        return Documents.object(
                new Summary(error, accepted, dropped, Optional.of(reasons).filter(any -> dropped > 0)));
    }
}
