package dev.rafthttp.sidecar.messages;

import dev.rafthttp.DropReason;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.RequestBody;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.internal.NodeFrameDecoder;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.eclipse.jetty.http.HttpStatus;

/** Reads a JSON body of {@code POST /v1/messages}. Each message is sent as soon as it is complete. */
final class PostedJson implements RequestBody.Sink, ObjectSplitter.Handler {
    /** Size limit of a JSON message. Larger messages must be sent as frames. */
    static final int MAX_BYTES = Math.min(16 << 20, MemoryBudget.ofProcess().maxMessageBytes() / 2);

    private static final Pattern ROUTING_FIELD =
            Pattern.compile("\"(type|from|to|group|member)\"\\s{0,8}:\\s{0,8}\"?(\\w{1,24})");

    private final PostedMessages posted;
    private final NodeFrameDecoder.Memory memory;
    private final ObjectSplitter objects;
    private boolean hasObjects;

    PostedJson(PostedMessages posted) {
        this.posted = posted;
        this.memory = posted.newCharge();
        this.objects = new ObjectSplitter(MAX_BYTES, memory, this);
    }

    @Override
    public boolean bytes(ByteBuffer arrived) {
        if (posted.isInterrupted()) {
            objects.close();
            posted.respondEarly();
            return false;
        }
        try {
            objects.split(arrived);
            return true;
        } catch (IllegalArgumentException e) {
            objects.close();
            posted.reject(Json.statusOf(e), String.valueOf(e.getMessage()));
        } finally {
            posted.flush();
        }
        return false;
    }

    @Override
    public void object(ByteBuffer utf8, long start, CharSequence outline) {
        hasObjects = true;
        RoutedMessage routed;
        try {
            routed = MessageJson.parseSent(utf8, posted.member(), objects::reserve);
            checkType(routed.message());
        } catch (FrameTooLargeException | MemoryLimitException e) {
            rejected(outline, e);
            return;
        } catch (IllegalArgumentException e) {
            posted.unreadable(
                    DropReason.MALFORMED,
                    route(outline),
                    "cannot parse the object at offset " + start + ": " + e.getMessage());
            return;
        }
        // Release the memory, because the send queue accounts for the message from now on.
        memory.use(0);
        Message message = routed.message();
        if (message.getType() == MessageType.MsgSnap && message.getSerializedSize() > NodeFrames.LARGE_BYTES) {
            LargeSnapshot large = posted.newLargeSnapshot(message.getSerializedSize());
            large.append(ByteBuffer.wrap(message.toByteArray()));
            posted.send(large, routed);
        } else {
            posted.send(routed);
        }
    }

    @Override
    public void rejected(CharSequence outline, RaftTransportException cause) {
        hasObjects = true;
        DropReason reason = cause instanceof MemoryLimitException ? DropReason.MEMORY_LIMIT : DropReason.TOO_LARGE;
        posted.unreadable(reason, route(outline), String.valueOf(cause.getMessage()));
    }

    /** Extracts the type and recipient of an unparsable object, so that the drop can be reported to Raft. */
    private RoutedMessage route(CharSequence outline) {
        String fields = ROUTING_FIELD
                .matcher(outline)
                .results()
                .map(field -> "\"" + field.group(1) + "\":\"" + field.group(2) + "\"")
                .collect(Collectors.joining(",", "{", "}"));
        try {
            return MessageJson.parseSent(StandardCharsets.UTF_8.encode(fields), posted.member(), bytes -> {});
        } catch (IllegalArgumentException invalid) {
            return RoutedMessage.of(Message.getDefaultInstance());
        }
    }

    /**
     * Rejects an object without a {@code type} field. Such an object would parse as a MsgHup, but is most likely a
     * client error.
     */
    private static void checkType(Message message) {
        if (!message.hasType() && !message.getUnknownFields().hasField(Message.TYPE_FIELD_NUMBER)) {
            throw new IllegalArgumentException("missing field \"type\"");
        }
    }

    @Override
    public void end() {
        objects.close();
        if (!objects.isBetweenObjects()) {
            posted.reject(
                    HttpStatus.BAD_REQUEST_400,
                    "truncated JSON object at offset " + objects.objectStart() + ": body ends at offset "
                            + objects.offset());
        } else if (!hasObjects) {
            posted.reject(HttpStatus.BAD_REQUEST_400, "request body contains no JSON object");
        } else {
            posted.respond();
        }
    }

    @Override
    public void failed(Throwable cause) {
        objects.close();
        posted.failed(cause, objects.offset());
    }
}
