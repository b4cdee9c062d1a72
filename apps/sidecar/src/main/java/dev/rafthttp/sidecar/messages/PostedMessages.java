package dev.rafthttp.sidecar.messages;

import com.google.gson.JsonObject;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.MemoryLimitException;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.sidecarclient.protocol.NodeFrameDecoder;
import dev.rafthttp.support.RateLimitedLogger;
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
 * Counts the messages of one {@code POST /v1/messages}, and responds to it. Belongs to the thread that reads the body.
 *
 * <p>A message that may not be sent, or whose peer is unknown, is dropped, as is a message whose lane is full. The rest
 * of the body is still read. Bytes that are not a message end the request, because nobody knows where the next message
 * would begin.
 */
final class PostedMessages {
    private static final RateLimitedLogger SHORTAGES = new RateLimitedLogger(PostedMessages.class);

    private final Outgoing outgoing;
    private final Request request;
    private final Response response;
    private final Callback callback;

    /** For each reason of a drop, what was wrong with the first such message. */
    private final Map<String, String> reasons = new LinkedHashMap<>();

    private final List<Envelope> unflushed = new ArrayList<>();
    private long accepted;
    private long dropped;

    /** @param reasons absent if nothing was dropped */
    private record Account(
            Optional<String> error, long accepted, long dropped, Optional<Map<String, String>> reasons) {}

    PostedMessages(Outgoing outgoing, Request request, Response response, Callback callback) {
        this.outgoing = outgoing;
        this.request = request;
        this.response = response;
        this.callback = callback;
    }

    /**
     * Sends a message.
     *
     * @param offset its offset in the body, for the error
     * @throws IllegalArgumentException if it has zero bytes
     */
    void send(RoutedMessage message, long offset) {
        if (message.message().getSerializedSize() == 0) {
            throw new IllegalArgumentException(
                    "the message at offset " + offset + " has zero bytes, and not even a type");
        }
        @Nullable DropReason reason = outgoing.check(message);
        if (reason != null) {
            drop(reason, message);
        } else if (outgoing.send(message, unflushed)) {
            accepted++;
        } else {
            dropped++;
            reasons.computeIfAbsent(
                    "not_queued",
                    any -> "the queue" + MessageText.ofGroup(message.group()) + " to member "
                            + Long.toHexString(message.to())
                            + " is full, or that member cannot be"
                            + " reached; its lanes in GET /v1/status count which");
        }
    }

    /** To be called when all bytes that have arrived are read, or cannot be. */
    void flush() {
        outgoing.flush(unflushed);
    }

    /** The node's own ID. */
    MemberId member() {
        return outgoing.member();
    }

    /** A decoder for a body with frames. The caller closes it. */
    NodeFrameDecoder newDecoder() {
        return outgoing.newDecoder();
    }

    /** An account for the memory of a body with JSON. The caller closes it. */
    NodeFrameDecoder.Memory newCharge() {
        return outgoing.newCharge();
    }

    /** Counts a message that may not be sent. */
    void drop(DropReason reason, RoutedMessage message) {
        dropped++;
        reasons.computeIfAbsent(reason.label(), any -> outgoing.explain(reason, message));
        outgoing.unsent().add(reason, message, request.getComponents().getScheduler());
    }

    /** Whether the sidecar is closing, so that the request should end. */
    boolean isClosing() {
        return outgoing.isClosing();
    }

    /** Responds with the counts. */
    void respond() {
        Json.respond(response, callback, HttpStatus.OK_200, counts());
    }

    /** Responds with the counts before the end of the body. */
    void respondEarly() {
        Rejections.respond(request, response, callback, HttpStatus.OK_200, counts());
    }

    /** Responds with an error, and with the counts, because the messages before the error have been sent. */
    void refuse(int status, String error) {
        Rejections.refuse(request, response, callback, status, withCounts(error));
    }

    private JsonObject withCounts(String error) {
        return account(Optional.of(error));
    }

    /**
     * Responds that there is no memory for a message. The caller has released what was collected of it.
     */
    void refuseForMemory(long offset, MemoryLimitException cause) {
        SHORTAGES.warn(
                "memory limit exceeded in the heap of {} bytes for a message of the node: {}",
                Runtime.getRuntime().maxMemory(),
                cause.getMessage());
        refuse(
                HttpStatus.SERVICE_UNAVAILABLE_503,
                "the message at offset " + offset + " exceeds the memory limit in the heap of "
                        + Runtime.getRuntime().maxMemory() + " bytes: send a smaller message, or try again later");
    }

    /**
     * The rest of the body cannot be read.
     *
     * @param offset how many bytes of the body have been read
     */
    void failed(Throwable cause, long offset) {
        Rejections.unreadable(request, response, callback, cause, offset, this::withCounts);
    }

    private JsonObject counts() {
        return account(Optional.empty());
    }

    private JsonObject account(Optional<String> error) {
        return Documents.object(
                new Account(error, accepted, dropped, Optional.of(reasons).filter(any -> dropped > 0)));
    }
}
