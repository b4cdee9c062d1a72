package dev.rafthttp.sidecar.messages;

import dev.rafthttp.CorruptFrameException;
import dev.rafthttp.Envelope;
import dev.rafthttp.FrameTooLargeException;
import dev.rafthttp.MemoryLimitException;
import dev.rafthttp.admin.http.RequestBody;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecarclient.protocol.NodeFrameDecoder;
import java.nio.ByteBuffer;
import org.eclipse.jetty.http.HttpStatus;

/** Reads the body of a {@code POST /v1/messages} with frames. Each message is sent as soon as all of it has arrived. */
final class PostedFrames implements RequestBody.Sink, NodeFrameDecoder.Sink {
    private final PostedMessages posted;
    private final NodeFrameDecoder decoder;
    private long offset;

    PostedFrames(PostedMessages posted) {
        this.posted = posted;
        this.decoder = posted.newDecoder();
    }

    @Override
    public boolean bytes(ByteBuffer arrived) {
        if (posted.isClosing()) {
            decoder.close();
            posted.respondEarly();
            return false;
        }
        try {
            decoder.decode(arrived, this);
            return true;
        } catch (FrameTooLargeException e) {
            refuse(HttpStatus.PAYLOAD_TOO_LARGE_413, String.valueOf(e.getMessage()));
        } catch (CorruptFrameException | IllegalArgumentException e) {
            refuse(HttpStatus.BAD_REQUEST_400, String.valueOf(e.getMessage()));
        } catch (MemoryLimitException e) {
            decoder.close();
            posted.refuseForMemory(offset, e);
        } finally {
            posted.flush();
        }
        return false;
    }

    private void refuse(int status, String error) {
        decoder.close();
        posted.refuse(status, error + "; each frame is a big-endian u64 length and that many bytes of a message");
    }

    @Override
    public boolean message(Message message, int encodedBytes) {
        return send(RoutedMessage.of(message), encodedBytes);
    }

    @Override
    public boolean envelope(Envelope envelope, int encodedBytes) {
        return send(RoutedMessage.sentBy(posted.member(), envelope), encodedBytes);
    }

    private boolean send(RoutedMessage message, int encodedBytes) {
        posted.send(message, offset);
        offset += encodedBytes;
        return true;
    }

    /** The transport does not block, and neither does a response. */
    @Override
    public boolean mayBlock() {
        return false;
    }

    @Override
    public int dueBytes(int arriving) {
        return decoder.dueBytes(arriving);
    }

    @Override
    public void end() {
        if (decoder.isAtFrameBoundary()) {
            decoder.close();
            posted.respond();
        } else {
            refuse(
                    HttpStatus.BAD_REQUEST_400,
                    "the body ends at offset " + decoder.offset() + ", within the frame at offset " + offset);
        }
    }

    @Override
    public void failed(Throwable cause) {
        decoder.close();
        posted.failed(cause, decoder.offset());
    }
}
