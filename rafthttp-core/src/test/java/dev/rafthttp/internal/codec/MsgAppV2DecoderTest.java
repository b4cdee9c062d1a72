package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.rafthttp.internal.codec.RecordingSink.Frame;
import dev.rafthttp.testkit.Seed;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Splits captured streams at arbitrary offsets. Each message must be delivered exactly when its last byte arrives. Also
 * covers {@link MessageDecoder}, which shares that code.
 */
class MsgAppV2DecoderTest {
    private static final String STREAMS = "dev.rafthttp.internal.codec.GoldenCapture#streams";
    private static final String SHORT_STREAMS = "dev.rafthttp.internal.codec.GoldenCapture#shortStreams";
    private static final int RANDOM_RUNS = 50;

    @ParameterizedTest
    @MethodSource(SHORT_STREAMS)
    void shouldDecodeSameFramesWhenSplitAtAnyByte(GoldenCapture capture) {
        List<Frame> whole = decode(capture, new TreeSet<>());

        for (int split = 0; split <= capture.bytes().length; split++) {
            assertThat(decode(capture, new TreeSet<>(List.of(split))))
                    .as("split at %d", split)
                    .isEqualTo(whole);
        }
    }

    /**
     * Splits the stream at regular intervals. Each run starts at a different offset, so that every position is tested.
     */
    @ParameterizedTest
    @MethodSource(STREAMS)
    void shouldDecodeSameFramesWhenSplitAtRegularIntervals(GoldenCapture capture) {
        List<Frame> whole = decode(capture, new TreeSet<>());
        // The 3 MiB capture is mostly entry data, so a sample of the positions is sufficient.
        int distance = capture.bytes().length > 1 << 20 ? 65_521 : 211;
        int step = capture.bytes().length > 1 << 20 ? 509 : 1;

        for (int first = 0; first < distance; first += step) {
            NavigableSet<Integer> splits = new TreeSet<>();
            for (int split = first; split < capture.bytes().length; split += distance) {
                splits.add(split);
            }
            assertThat(decode(capture, splits)).as("first split at %d", first).isEqualTo(whole);
        }
    }

    @ParameterizedTest
    @MethodSource(STREAMS)
    void shouldDecodeSameFramesWhenSplitNearFrameBoundaries(GoldenCapture capture) {
        List<Frame> whole = decode(capture, new TreeSet<>());
        List<Integer> ends = capture.frameEnds();

        for (int end : ends.subList(0, Math.min(20, ends.size()))) {
            for (int split = Math.max(0, end - 20); split < Math.min(capture.bytes().length, end + 40); split++) {
                assertThat(decode(capture, new TreeSet<>(List.of(split))))
                        .as("split at %d", split)
                        .isEqualTo(whole);
            }
        }
    }

    @ParameterizedTest
    @MethodSource(STREAMS)
    void shouldDecodeSameFramesWhenSplitRandomly(GoldenCapture capture) {
        List<Frame> whole = decode(capture, new TreeSet<>());

        for (int run = 0; run < RANDOM_RUNS; run++) {
            long seed = Seed.or(run);
            RecordingSink sink = new RecordingSink();
            new SlicedInput(seed).feed(capture.byteString(), capture.newDecoder(), sink);
            assertThat(sink.frames()).as(Seed.howToRepeat(seed)).isEqualTo(whole);
        }
    }

    @ParameterizedTest
    @MethodSource(STREAMS)
    void shouldDeliverFrameWhenLastByteArrives(GoldenCapture capture) {
        List<Frame> whole = decode(capture, new TreeSet<>());
        NavigableSet<Integer> ends = new TreeSet<>(capture.frameEnds());
        FrameDecoder decoder = capture.newDecoder();
        RecordingSink sink = new RecordingSink();

        int delivered = 0;
        for (int fed = 1; fed <= capture.bytes().length; fed++) {
            decoder.decode(ByteBuffer.wrap(capture.bytes(), fed - 1, 1), sink);
            boolean isEnd = ends.contains(fed);
            delivered += isEnd ? 1 : 0;
            // Use a plain check, because three million AssertJ assertions would be too slow.
            if (sink.frames().size() != delivered || decoder.isAtFrameBoundary() != isEnd || decoder.offset() != fed) {
                fail(
                        "after %d bytes: %d frames, not %d; at a boundary: %s; offset %d",
                        fed, sink.frames().size(), delivered, decoder.isAtFrameBoundary(), decoder.offset());
            }
        }
        assertThat(sink.frames()).isEqualTo(whole);
    }

    @ParameterizedTest
    @MethodSource(SHORT_STREAMS)
    void shouldDeliverOnlyCompleteFramesWhenTruncated(GoldenCapture capture) {
        List<Frame> whole = decode(capture, new TreeSet<>());
        NavigableSet<Integer> ends = new TreeSet<>(capture.frameEnds());

        for (int length = 0; length < capture.bytes().length; length++) {
            FrameDecoder decoder = capture.newDecoder();
            RecordingSink sink = new RecordingSink();
            decoder.decode(ByteBuffer.wrap(capture.bytes(), 0, length), sink);
            int wholeFrames = ends.headSet(length, true).size();
            assertThat(sink.frames()).as("truncated to %d", length).isEqualTo(whole.subList(0, wholeFrames));
            assertThat(decoder.isAtFrameBoundary())
                    .as("truncated to %d", length)
                    .isEqualTo(length == 0 || ends.contains(length));
        }
    }

    private static List<Frame> decode(GoldenCapture capture, NavigableSet<Integer> splits) {
        FrameDecoder decoder = capture.newDecoder();
        RecordingSink sink = new RecordingSink();
        int start = 0;
        for (int split : splits) {
            decoder.decode(ByteBuffer.wrap(capture.bytes(), start, split - start), sink);
            start = split;
        }
        decoder.decode(ByteBuffer.wrap(capture.bytes(), start, capture.bytes().length - start), sink);
        assertThat(decoder.isAtFrameBoundary()).isTrue();
        return sink.frames();
    }
}
