package dev.rafthttp.sidecar.messages;

import dev.rafthttp.HeapLimits;
import dev.rafthttp.MemoryLimitException;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.RequestBody;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import org.eclipse.jetty.http.HttpStatus;

/**
 * Reads the body of a {@code POST /v1/messages} with JSON. Each message is sent as soon as its whole object has
 * arrived.
 */
final class PostedJson implements RequestBody.Sink {
    /** The largest message in JSON. Larger messages must be sent as frames. */
    static final int MAX_BYTES = Math.min(16 << 20, HeapLimits.OF_JVM.postBytes());

    private final PostedMessages posted;
    private final ObjectSplitter objects;
    private boolean isAny;

    PostedJson(PostedMessages posted) {
        this.posted = posted;
        this.objects = new ObjectSplitter(MAX_BYTES, posted.newCharge(), this::send);
    }

    @Override
    public boolean bytes(ByteBuffer arrived) {
        if (posted.isClosing()) {
            objects.close();
            posted.respondEarly();
            return false;
        }
        try {
            objects.split(arrived);
            return true;
        } catch (IllegalArgumentException e) {
            objects.close();
            posted.refuse(Json.statusOf(e), String.valueOf(e.getMessage()));
        } catch (MemoryLimitException e) {
            objects.close();
            posted.refuseForMemory(objects.objectStart(), e);
        } finally {
            posted.flush();
        }
        return false;
    }

    private void send(ByteBuffer utf8, long start) {
        isAny = true;
        try {
            RoutedMessage message = MessageJson.parseSent(utf8, posted.member());
            checkType(message.message());
            posted.send(message, start);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("the object at offset " + start + " is " + e.getMessage(), e);
        }
    }

    /**
     * Refuses an object without a type. It would be a MsgHup, but is in fact an object for another API, or has a
     * misspelt field.
     */
    private static void checkType(Message message) {
        if (!message.hasType() && !message.getUnknownFields().hasField(Message.TYPE_FIELD_NUMBER)) {
            throw new IllegalArgumentException("not a raftpb.Message: it has no \"type\", such as \"MsgHeartbeat\"");
        }
    }

    @Override
    public void end() {
        objects.close();
        if (!objects.isBetweenObjects()) {
            posted.refuse(
                    HttpStatus.BAD_REQUEST_400,
                    "the body ends at offset " + objects.offset() + ", within the object at offset "
                            + objects.objectStart() + ": expected JSON objects, each a raftpb.Message");
        } else if (!isAny) {
            posted.refuse(
                    HttpStatus.BAD_REQUEST_400,
                    "the body ends at offset " + objects.offset()
                            + " without an object: expected one or more, each a raftpb.Message in JSON");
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
