package dev.rafthttp.internal.codec;

import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.List;

/** Records decoded frames in order. */
final class RecordingSink implements FrameSink {
    /** Placeholder for a link heartbeat. */
    private static final Frame LINK_HEARTBEAT = new Frame(Message.getDefaultInstance(), 0);

    private final List<Frame> frames = new ArrayList<>();

    /** A decoded message and its encoded frame size. */
    record Frame(Message message, int bytes) {

        boolean isLinkHeartbeat() {
            return bytes == 0;
        }
    }

    @Override
    public boolean message(Message message, int encodedBytes) {
        frames.add(new Frame(message, encodedBytes));
        return true;
    }

    @Override
    public void linkHeartbeat() {
        frames.add(LINK_HEARTBEAT);
    }

    List<Frame> frames() {
        return frames;
    }

    List<Message> messages() {
        return frames.stream()
                .filter(frame -> !frame.isLinkHeartbeat())
                .map(Frame::message)
                .toList();
    }

    long linkHeartbeats() {
        return frames.stream().filter(Frame::isLinkHeartbeat).count();
    }
}
