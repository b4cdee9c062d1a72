package dev.rafthttp.sidecar.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.rafthttp.DropReason;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.session.End;
import dev.rafthttp.session.FromNode;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the decoder passes on snapshot data. Its memory quota is empty, so it cannot collect a large frame. */
class ChunkDecodingTest implements FromNodeDecoder.Sink {
    private static final FromNode END =
            FromNode.newBuilder().setEnd(End.getDefaultInstance()).build();

    private final FromNodeDecoder decoder =
            new FromNodeDecoder(1 << 10, new Quota(new MemoryBudget(1 << 20), "frames", 0).open());
    private final ByteString.Output data = ByteString.newOutput();
    private final List<Object> others = new ArrayList<>();

    @Override
    public boolean expectsChunks() {
        return true;
    }

    @Override
    public void onChunk(ByteBuffer piece) {
        while (piece.hasRemaining()) {
            data.write(piece.get());
        }
    }

    @Override
    public void onFrame(FromNode frame) {
        others.add(frame);
    }

    @Override
    public void onSkipped(FromNodeDecoder.Skipped frame) {
        others.add(frame.reason());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 62, 63, 127, 128, 16_383, 16_384, 1 << 20})
    void shouldPassOnDataWhereverHeaderIsSplit(int bytes) throws IOException {
        ByteString sent = random(bytes);
        ByteString input = delimited(chunk(sent)).concat(delimited(END.toByteString()));

        for (int split = 0; split < Math.min(10, input.size()); split++) {
            decode(input.substring(0, split));
            decode(input.substring(split));

            assertThat(data.toByteString().toByteArray()).isEqualTo(sent.toByteArray());
            assertThat(others).containsExactly(END);
            data.reset();
            others.clear();
        }
    }

    @Test
    void shouldNotWaitForRestOfChunk() throws IOException {
        ByteString input = delimited(chunk(random(100_000)));

        decode(input.substring(0, input.size() - 99_000));

        assertThat(data.size()).isEqualTo(1_000);
    }

    @Test
    void shouldFollowProtobufWhenFrameHasFurtherFields() throws IOException {
        ByteString sent = random(1_000);
        ByteString unknown = hex("f80101");

        decode(delimited(chunk(sent).concat(unknown)));
        decode(delimited(unknown.concat(chunk(sent))));
        // The last field of a oneof wins.
        decode(delimited(chunk(sent).concat(END.toByteString())));

        assertThat(data.toByteString().toByteArray())
                .isEqualTo(sent.concat(sent).toByteArray());
        assertThat(others).containsExactly(END);
    }

    @ParameterizedTest
    @ValueSource(strings = {"3a65", "3affffffff7f", "3a8080808080808080808080"})
    void shouldRejectChunkWhenItsLengthIsInvalid(String header) {
        assertThatThrownBy(() -> decode(delimited(hex(header).concat(random(100)))))
                .isInstanceOf(ProtocolException.class)
                .hasMessageContaining("not a valid FromNode");
        assertThat(data.size()).isZero();
    }

    @Test
    void shouldSkipChunkWhenItExceedsLimit() throws IOException {
        decode(delimited(chunk(random(2 * FromNodeDecoder.MIN_LIMIT_BYTES))));

        assertThat(others).containsExactly(DropReason.TOO_LARGE);
        assertThat(data.size()).isZero();
    }

    private void decode(ByteString input) throws ProtocolException {
        for (ByteBuffer in = input.asReadOnlyByteBuffer(); in.hasRemaining(); ) {
            decoder.decode(in, this);
        }
    }

    private static ByteString chunk(ByteString bytes) {
        return FromNode.newBuilder().setChunk(bytes).build().toByteString();
    }

    private static ByteString delimited(ByteString frame) throws IOException {
        byte[] bytes = new byte[CodedOutputStream.computeBytesSizeNoTag(frame)];
        CodedOutputStream.newInstance(bytes).writeBytesNoTag(frame);
        return ByteString.copyFrom(bytes);
    }

    private static ByteString hex(String digits) {
        return ByteString.copyFrom(HexFormat.of().parseHex(digits));
    }

    private static ByteString random(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }
}
