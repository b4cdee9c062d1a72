package dev.rafthttp.bench;

import dev.rafthttp.bench.link.Link;
import dev.rafthttp.bench.load.MsgApps;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MsgAppV2Decoder;
import dev.rafthttp.internal.codec.MsgAppV2Encoder;
import dev.rafthttp.raftpb.Message;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Benchmarks the msgappv2 codec on AppEntries frames in the steady state. Each operation processes one message. The
 * encoder's output is discarded, and the decoder reads chunks of the same size as in the transport.
 */
@Fork(value = 1, jvmArgs = "-Xmx2g")
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class CodecBenchmark {
    static final int MESSAGES = 64;
    private static final int READ_BYTES = 64 << 10;

    /** Size of the input that the decoder processes repeatedly. */
    private static final int INPUT_BYTES = 16 << 20;

    /** Entries per message. */
    @Param({"1", "64"})
    public int entries;

    /** Data bytes per entry. */
    @Param({"128", "4096", "1048576"})
    public int size;

    private final List<Message> messages = new ArrayList<>();
    private final FrameBuffer frames = new FrameBuffer();
    private final Count count = new Count();
    private MsgAppV2Encoder encoder = encoder();
    private MsgAppV2Decoder decoder = decoder();
    private final MessageRebuilder rebuilder = new MessageRebuilder();
    private Message last = Message.getDefaultInstance();
    private byte[] input = {};
    private int repeats;

    private static MsgAppV2Encoder encoder() {
        return new MsgAppV2Encoder(Link.SENDER.value(), Link.RECEIVER.value(), FrameLimits.DEFAULT);
    }

    private static MsgAppV2Decoder decoder() {
        return new MsgAppV2Decoder(Link.RECEIVER.value(), Link.SENDER.value(), FrameLimits.DEFAULT);
    }

    /** Builds the messages and the decoder input. All messages share the same entry data. */
    @Setup
    public void prepare() {
        Message first = new MsgApps(Link.RECEIVER, entries, size).next(0);
        // Prime the codec state so that the following messages are encoded as AppEntries frames.
        messages.add(first.toBuilder().clearEntries().build());
        for (int i = 0; i < MESSAGES; i++) {
            long index = (long) i * entries;
            Message.Builder next =
                    first.toBuilder().setIndex(index).setCommit(index).clearEntries();
            for (int k = 0; k < entries; k++) {
                next.addEntries(first.getEntries(k).toBuilder().setIndex(index + k + 1));
            }
            messages.add(next.build());
        }
        long frameBytes = (long) entries * size;
        int frameCount = (int) Math.max(1, Math.min(MESSAGES, INPUT_BYTES / frameBytes));
        frameCount = Integer.highestOneBit(frameCount);
        repeats = MESSAGES / frameCount;
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        encoder.encode(messages.get(0), frames);
        decoder.decode(ByteBuffer.wrap(drainFrames()), count);
        for (int i = 1; i <= frameCount; i++) {
            encoder.encode(messages.get(i), frames);
            bytes.writeBytes(drainFrames());
        }
        input = bytes.toByteArray();
    }

    private byte[] drainFrames() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (ByteBuffer segment = frames.next(); segment != null; segment = frames.next()) {
            byte[] copy = new byte[segment.remaining()];
            segment.get(copy);
            bytes.writeBytes(copy);
        }
        frames.clear();
        return bytes.toByteArray();
    }

    /** Encodes several messages per write, as the transport does. */
    @Benchmark
    @OperationsPerInvocation(MESSAGES)
    public long encode() {
        long written = 0;
        for (int i = 0; i <= MESSAGES; i++) {
            encoder.encode(messages.get(i), frames);
            if (frames.size() >= FrameBuffer.WRITE_BYTES) {
                written += drop();
            }
        }
        // Like the transport, never clear an empty buffer, because that would be recorded as a small write.
        return frames.size() > 0 ? written + drop() : written;
    }

    private long drop() {
        long bytes = 0;
        for (ByteBuffer segment = frames.next(); segment != null; segment = frames.next()) {
            bytes += segment.remaining();
        }
        frames.clear();
        return bytes;
    }

    /** Decodes the input in chunks the size of a socket read, as the transport does. */
    @Benchmark
    @OperationsPerInvocation(MESSAGES)
    public long decode() {
        for (int i = 0; i < repeats; i++) {
            for (int from = 0; from < input.length; from += READ_BYTES) {
                decoder.decode(ByteBuffer.wrap(input, from, Math.min(READ_BYTES, input.length - from)), count);
            }
        }
        return count.messages;
    }

    /** Copies messages without decoding them, to establish a lower bound for the decoder's allocations. */
    @Benchmark
    @OperationsPerInvocation(MESSAGES)
    public Message rebuild() {
        for (int i = 1; i <= MESSAGES; i++) {
            last = rebuilder.rebuild(messages.get(i));
        }
        return last;
    }

    private static final class Count implements FrameDecoder.FrameSink {
        private long messages;

        @Override
        public boolean message(Message message, int encodedBytes) {
            messages++;
            return true;
        }

        @Override
        public void linkHeartbeat() {
            throw new IllegalStateException("unexpected link heartbeat");
        }
    }
}
