package dev.rafthttp.cli.trace;

import dev.rafthttp.Lane;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.internal.codec.BlockEncoder;
import dev.rafthttp.internal.codec.CompressionPolicy;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.GroupEncoder;
import dev.rafthttp.internal.codec.GroupFrames;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.codec.MsgAppV2Encoder;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Encodes the messages of a trace as their streams would, with checksums and compression, and counts the bytes. Each message is
 * flushed by itself. Belongs to one thread.
 */
final class Estimate implements TraceReader.Sink, AutoCloseable {
    /** Those of a member with 256 peers. Each has a compressor outside of the heap. */
    private static final int MAX_STREAMS = 1024;

    private static final String COLUMNS = "%-35s  %-7s  %10s  %15s  %15s  %7s%n";

    private final Compression compression;
    private final Consumer<String> notes;
    private final FrameBuffer frames = new FrameBuffer();
    private final Map<Route, EncodedStream> streams =
            new TreeMap<>(Comparator.comparing(Route::from, Long::compareUnsigned)
                    .thenComparing(Route::to, Long::compareUnsigned)
                    .thenComparing(Route::lane));
    private final Count all = new Count();
    private long snapshots;
    private boolean hasEntryData;

    /** @param notes takes what makes the estimate less certain */
    Estimate(Compression compression, Consumer<String> notes) {
        this.compression = compression;
        this.notes = notes;
    }

    @Override
    public boolean message(long line, Instant time, Routed routed) throws IOException {
        Message message = routed.message();
        Route route = new Route(routed.from(), routed.to(), routed.lane());
        if (route.lane() == Lane.PIPELINE) {
            snapshots++;
            return true;
        }
        if (streams.size() == MAX_STREAMS && !streams.containsKey(route)) {
            throw new IOException("line " + line + ": the trace has more than " + MAX_STREAMS + " streams");
        }
        hasEntryData |= message.getEntriesList().stream()
                .anyMatch(entry -> !entry.getData().isEmpty());
        long nanos = TimeUnit.SECONDS.toNanos(time.getEpochSecond()) + time.getNano();
        streams.computeIfAbsent(route, key -> new EncodedStream(key, nanos)).write(routed, nanos);
        return true;
    }

    @Override
    public void gap(String what) {
        notes.accept(what);
    }

    /** Prints a line for each stream, and their sum. */
    void print(PrintStream out) {
        out.printf(COLUMNS, "from → to", "lane", "messages", "bytes before", "bytes after", "saved");
        streams.forEach((route, stream) -> stream.count.print(
                out,
                Long.toHexString(route.from()) + " → " + Long.toHexString(route.to()),
                route.lane().label()));
        all.print(out, "all", "");
        if (snapshots > 0) {
            notes.accept(snapshots + " MsgSnap are left out: snapshots do not travel on the streams");
        }
        if (!hasEntryData) {
            notes.accept("the trace has no entry data, so this says nothing about a cluster that is written to");
        }
    }

    @Override
    public void close() {
        streams.values().forEach(stream -> stream.blocks.close());
    }

    private record Route(long from, long to, Lane lane) {}

    private final class EncodedStream {
        private final FrameEncoder encoder;
        private final GroupEncoder groups;
        private final BlockEncoder blocks = new BlockEncoder(true, Optional.of(compression));
        private final CompressionPolicy policy;
        private final Count count = new Count();

        EncodedStream(Route route, long nanos) {
            encoder = route.lane() == Lane.MSGAPP
                    ? new MsgAppV2Encoder(route.from(), route.to(), FrameLimits.DEFAULT)
                    : new MessageEncoder();
            groups = new GroupEncoder(encoder, GroupFrames.MAX_SLOTS);
            policy = new CompressionPolicy(nanos);
        }

        void write(Routed routed, long nanos) throws IOException {
            if (routed.isInGroup()) {
                groups.encode(routed.group(), routed.message(), frames);
                groups.flush(frames);
            } else {
                encoder.encode(routed.message(), frames);
            }
            long before = frames.size();
            long after = 0;
            for (ByteBuffer piece = frames.next(); piece != null; piece = frames.next()) {
                int bytes = piece.remaining();
                boolean compresses = policy.compresses(bytes, nanos);
                int block = blocks.encode(piece, compresses).remaining();
                if (compresses) {
                    // In no time, so that the result does not depend on this machine.
                    policy.compressed(bytes, block, nanos, nanos);
                }
                after += block;
            }
            frames.clear();
            count.add(before, after);
            all.add(before, after);
        }
    }

    private static final class Count {
        private long messages;
        private long before;
        private long after;

        void add(long bytesBefore, long bytesAfter) {
            messages++;
            before += bytesBefore;
            after += bytesAfter;
        }

        void print(PrintStream out, String direction, String lane) {
            double saved = before == 0 ? 0 : 100.0 * (before - after) / before;
            out.printf(
                    COLUMNS,
                    direction,
                    lane,
                    grouped(messages),
                    grouped(before),
                    grouped(after),
                    Math.round(saved) + " %");
        }

        private static String grouped(long number) {
            return String.format(Locale.ROOT, "%,d", number);
        }
    }
}
