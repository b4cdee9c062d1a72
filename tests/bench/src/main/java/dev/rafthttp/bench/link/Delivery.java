package dev.rafthttp.bench.link;

import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.raftpb.Message;
import java.util.function.Consumer;

/** Passes decoded messages to a consumer. The raw streams never contain link heartbeats. */
record Delivery(Consumer<Message> received) implements FrameDecoder.FrameSink {
    @Override
    public boolean message(Message message, int encodedBytes) {
        received.accept(message);
        return true;
    }

    @Override
    public void linkHeartbeat() {
        throw new IllegalStateException("unexpected link heartbeat");
    }
}
