package dev.rafthttp.internal.codec;

import static dev.rafthttp.internal.codec.GroupCodecTest.decoder;
import static dev.rafthttp.internal.codec.GroupCodecTest.encoder;
import static dev.rafthttp.internal.codec.GroupCodecTest.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.codec.GroupCodecTest.Sink;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Measures the encoded size and the allocations of group heartbeats. */
class GroupCodecIT {
    private static final int GROUPS = 10_000;

    private final FrameBuffer buffer = new FrameBuffer();

    @Test
    void shouldEncodeRepeatedHeartbeatsCompactly() {
        GroupEncoder groups = new GroupEncoder(encoder(false), GROUPS);
        GroupDecoder decoder = decoder(false, GROUPS);
        Sink sink = new Sink();
        Message[] heartbeats = new Message[GROUPS];
        Runnable round = () -> {
            for (int i = 0; i < GROUPS; i++) {
                int scattered = i * 7919 % GROUPS;
                groups.encode(scattered + 1L, heartbeats[scattered], buffer);
            }
            groups.flush(buffer);
        };
        for (int i = 0; i < 2; i++) {
            Arrays.setAll(heartbeats, group -> heartbeat(5, group));
            round.run();
            decoder.decode(Wire.drain(buffer).asReadOnlyByteBuffer(), sink);
        }

        round.run();
        ByteBuffer wire = Wire.drain(buffer).asReadOnlyByteBuffer();
        assertThat(wire.remaining()).isEqualTo(6);
        long allocated = Allocation.of(() -> decoder.decode(wire, sink));

        assertThat(sink.count).isEqualTo(3 * GROUPS);
        assertThat(allocated).isLessThan(GROUPS);
    }
}
