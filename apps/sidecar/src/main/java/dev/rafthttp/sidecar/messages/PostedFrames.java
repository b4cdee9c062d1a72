package dev.rafthttp.sidecar.messages;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.admin.http.RequestBody;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.internal.NodeFrameDecoder;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.nio.ByteBuffer;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/**
 * Reads the frames in the body of a {@code POST /v1/messages} request. Each message is sent as soon as it is complete.
 */
final class PostedFrames implements RequestBody.Sink, NodeFrameDecoder.Sink {
    private final PostedMessages posted;
    private final NodeFrameDecoder decoder;

    /** The snapshot that is being written to disk, if any. */
    private @Nullable LargeSnapshot snapshot;

    PostedFrames(PostedMessages posted) {
        this.posted = posted;
        this.decoder = posted.newDecoder();
    }

    @Override
    public boolean bytes(ByteBuffer arrived) {
        if (posted.isInterrupted()) {
            release();
            posted.respondEarly();
            return false;
        }
        try {
            decoder.decode(arrived, this);
            return true;
        } catch (FrameTooLargeException e) {
            reject(HttpStatus.PAYLOAD_TOO_LARGE_413, String.valueOf(e.getMessage()));
            return false;
        } finally {
            posted.flush();
        }
    }

    private void reject(int status, String error) {
        release();
        posted.reject(status, error + "; a frame is a big-endian u64 length followed by the message");
    }

    private void release() {
        decoder.close();
        IO.close(snapshot);
    }

    @Override
    public boolean message(Message message, int frameBytes) {
        if (message.getSerializedSize() == 0) {
            posted.unreadable(
                    DropReason.EMPTY,
                    RoutedMessage.of(message),
                    "message at offset " + decoder.frameOffset() + " is empty");
        } else {
            posted.send(RoutedMessage.of(message));
        }
        return true;
    }

    @Override
    public boolean envelope(Envelope envelope, int frameBytes) {
        posted.send(RoutedMessage.sentBy(posted.member(), envelope));
        return true;
    }

    @Override
    public void overflow(long group, MemberId member) {
        posted.overflow(group, member);
    }

    @Override
    public NodeFrameDecoder.@Nullable Diversion divert(NodeFrameDecoder.Outline frame) {
        if (frame.message().getType() != MessageType.MsgSnap) {
            return null;
        }
        LargeSnapshot large = posted.newLargeSnapshot(frame.bytes());
        snapshot = large;
        return new NodeFrameDecoder.Diversion() {
            @Override
            public void write(ByteBuffer bytes) {
                large.append(bytes);
            }

            @Override
            public void end() {
                snapshot = null;
                posted.send(large, route(frame));
            }
        };
    }

    @Override
    public void rejected(NodeFrameDecoder.Outline frame, RaftTransportException cause) {
        String error = String.valueOf(cause.getMessage());
        if (cause instanceof FrameTooLargeException) {
            posted.unreadable(
                    DropReason.TOO_LARGE,
                    route(frame),
                    error + "; send smaller messages or increase the sidecar's heap");
        } else if (cause instanceof MemoryLimitException) {
            posted.unreadable(
                    DropReason.MEMORY_LIMIT,
                    route(frame),
                    "cannot read the message at offset " + frame.offset() + ": " + error);
        } else {
            posted.unreadable(DropReason.MALFORMED, route(frame), error);
        }
    }

    private RoutedMessage route(NodeFrameDecoder.Outline frame) {
        return frame.group() == Envelope.NO_GROUP
                ? RoutedMessage.of(frame.message())
                : new RoutedMessage(
                        frame.group(),
                        posted.member().value(),
                        NodeFrames.addressee(frame.group(), frame.member(), frame.message()),
                        frame.message());
    }

    /**
     * Returns false. The only blocking operation is spooling a large snapshot, and {@link #dueBytes} moves that work
     * off the event loop.
     */
    @Override
    public boolean mayBlock() {
        return false;
    }

    @Override
    public int dueBytes(int arriving) {
        return snapshot == null ? decoder.dueBytes(arriving) : Integer.MAX_VALUE;
    }

    @Override
    public void end() {
        if (decoder.isAtFrameBoundary()) {
            release();
            posted.respond();
        } else {
            reject(
                    HttpStatus.BAD_REQUEST_400,
                    "truncated frame at offset " + decoder.frameOffset() + ": body ends at offset " + decoder.offset());
        }
    }

    @Override
    public void failed(Throwable cause) {
        release();
        posted.failed(cause, decoder.offset());
    }
}
