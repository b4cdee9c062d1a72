package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.fixture.MessageValues;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.codec.RecordingSink.Frame;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.RandomChunks;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks a stream decoder's invariants for arbitrary input:
 *
 * <ul>
 *   <li>It throws only documented exceptions.
 *   <li>Its output and errors do not depend on how the input is split.
 *   <li>With tighter limits, it delivers a prefix of the same output.
 *   <li>Every delivered message survives an encode and decode round trip.
 * </ul>
 */
final class FuzzedStream {
    /**
     * The allocation limit per input byte. It is four times the worst-case {@link MessageSize} estimate, because each
     * input is decoded four times.
     */
    static final int ALLOCATED_PER_BYTE = 2_000;

    private static final FrameLimits WIDE = new FrameLimits(1 << 20);

    private static final FrameLimits TIGHT = new FrameLimits(512);

    private final Function<FrameLimits, FrameDecoder> newDecoder;
    private final Supplier<FrameEncoder> newEncoder;

    /**
     * The encoder's output buffer. It is reused for all inputs, just as a stream writer reuses its buffer for all
     * batches.
     */
    private final FrameBuffer buffer = new FrameBuffer();

    /** The result of decoding one input. */
    private record Outcome(List<Frame> frames, @Nullable RaftTransportException error, boolean isAtBoundary) {

        boolean matches(Outcome other) {
            return isAtBoundary == other.isAtBoundary && text().equals(other.text()) && frames.equals(other.frames);
        }

        private String text() {
            return String.valueOf(error);
        }
    }

    FuzzedStream(Function<FrameLimits, FrameDecoder> newDecoder, Supplier<FrameEncoder> newEncoder) {
        this.newDecoder = newDecoder;
        this.newEncoder = newEncoder;
    }

    void check(byte[] input) {
        Outcome whole = decode(input, WIDE, false);
        Outcome split = decode(input, WIDE, true);
        if (!split.matches(whole)) {
            throw new AssertionError("whole: " + whole + "\nsplit: " + split);
        }
        Outcome tight = decode(input, TIGHT, true);
        int delivered = tight.frames.size();
        if (tight.error == null
                ? !tight.matches(whole)
                : delivered > whole.frames.size() || !tight.frames.equals(whole.frames.subList(0, delivered))) {
            throw new AssertionError("wide limits: " + whole + "\ntight limits: " + tight);
        }
        encodeAndDecode(whole.frames);
    }

    private Outcome decode(byte[] input, FrameLimits limits, boolean isSplit) {

        FrameDecoder decoder = newDecoder.apply(limits);
        RecordingSink sink = new RecordingSink();
        RaftTransportException error = null;
        boolean isAtBoundary = false;
        try {
            if (isSplit) {
                decodeInPieces(input, decoder, sink);
            } else {
                decoder.decode(ByteBuffer.wrap(input), sink);
            }
            isAtBoundary = decoder.isAtFrameBoundary();
            assertThat(decoder.offset()).isEqualTo(input.length);
        } catch (CorruptFrameException | FrameTooLargeException documented) {
            error = documented;
        }

        return new Outcome(sink.frames(), error, isAtBoundary);
    }

    /** Simulates backpressure by pausing after some messages and then offering the remaining input again. */
    private static void decodeInPieces(byte[] input, FrameDecoder decoder, RecordingSink sink) {
        FrameSink holding = new FrameSink() {
            @Override
            public boolean message(Message message, int encodedBytes) {
                sink.message(message, encodedBytes);
                return encodedBytes % 2 == 0;
            }

            @Override
            public void linkHeartbeat() {
                sink.linkHeartbeat();
            }
        };
        for (byte[] piece : RandomChunks.of(input)) {
            ByteBuffer in = ByteBuffer.wrap(piece);
            while (in.hasRemaining()) {
                decoder.decode(in, holding);
            }
            // Overwrite the input buffer, so that the test fails if a decoded message still references it.
            Arrays.fill(piece, (byte) 0xA5);
        }
    }

    private void encodeAndDecode(List<Frame> frames) {
        FrameEncoder encoder = newEncoder.get();
        FrameDecoder decoder = newDecoder.apply(WIDE);
        RecordingSink sink = new RecordingSink();
        for (Frame frame : frames) {
            if (frame.isLinkHeartbeat()) {
                encoder.encodeLinkHeartbeat(buffer);
            } else {
                encoder.encode(frame.message(), buffer);
            }
        }
        for (ByteBuffer piece = buffer.next(); piece != null; piece = buffer.next()) {
            decoder.decode(piece, sink);
        }
        buffer.clear();
        assertThat(sink.frames()).hasSameSizeAs(frames);
        for (int i = 0; i < frames.size(); i++) {
            Message before = frames.get(i).message();
            Message after = sink.frames().get(i).message();
            if (!MessageValues.areEqual(before, after)) {
                throw new AssertionError("encoded from\n" + before + "decoded to\n" + after);
            }
        }
    }
}
