package dev.rafthttp.sidecarclient.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeFramesTest implements NodeFrameDecoder.Sink {
    private static final MemberId PEER = new MemberId(2);

    private final List<Envelope> decoded = new ArrayList<>();
    private final List<Long> uses = new ArrayList<>();
    private final NodeFrameDecoder decoder =
            new NodeFrameDecoder(MemoryBudget.ofProcess().maxMessageBytes(), uses::add);

    @Override
    public boolean message(Message message, int frameBytes) {
        return envelope(new Envelope(PEER, Envelope.NO_GROUP, message), frameBytes);
    }

    @Override
    public boolean envelope(Envelope envelope, int frameBytes) {
        assertThat(frameBytes).isEqualTo(NodeFrames.size(envelope));
        return decoded.add(envelope);
    }

    private static Envelope append(long group, int bytes) {
        Entry.Builder entry = Entry.newBuilder().setData(ByteString.copyFromUtf8("x".repeat(bytes)));
        return new Envelope(
                PEER,
                group,
                Message.newBuilder()
                        .setType(MessageType.MsgApp)
                        .addEntries(entry)
                        .build());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 7, 1000, 1 << 20})
    void shouldRoundTripFramesForAnyChunkSize(int chunkSize) {
        List<Envelope> batch = List.of(append(0, 200_000), append(7, 0), append(0, 60_000), append(-1, 60_000));
        NodeFrameEncoder encoder = new NodeFrameEncoder();
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        for (List<Envelope> each : List.of(batch.subList(0, 2), batch.subList(2, 4))) {
            each.forEach(encoder::add);
            for (ByteBuffer next = encoder.next(); next != null; next = encoder.next()) {
                written.write(next.array(), next.arrayOffset(), next.remaining());
            }
            encoder.clear();
        }
        byte[] body = written.toByteArray();

        for (int at = 0; at < body.length; at += chunkSize) {
            decoder.decode(ByteBuffer.wrap(body, at, Math.min(chunkSize, body.length - at)), this);
        }

        assertThat(body).isEqualTo(NodeFrames.toBytes(batch));
        assertThat(decoded).isEqualTo(batch);
        assertThat(decoder.isAtFrameBoundary()).isTrue();
        assertThat(uses).endsWith(0L);
    }

    @Test
    void shouldNotPreallocateWhenDeclaredLengthIsLarge() {
        decoder.decode(ByteBuffer.allocate(100).putLong(0, 4 << 20), this);

        assertThat(uses).containsExactly(64L << 10);
        assertThat(decoder.isAtFrameBoundary()).isFalse();
    }

    @Test
    void shouldReportOffsetWhenMessageIsCorrupt() {
        byte[] first = NodeFrames.toBytes(List.of(append(0, 1)));
        byte strayEndGroup = 0x0c;
        ByteBuffer body = ByteBuffer.allocate(100).put(first).putLong(1).put(strayEndGroup);

        assertThatThrownBy(() -> decoder.decode(body.flip(), this))
                .isInstanceOf(CorruptFrameException.class)
                .hasMessageContaining("offset " + first.length);
    }
}
