package dev.rafthttp.internal.peer.send;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Lane;
import dev.rafthttp.internal.codec.BlockEncoder;
import dev.rafthttp.internal.codec.CompressionPolicy;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.memory.CompressionContexts;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Wraps each piece of a stream in a block and writes it to the underlying sink without buffering. Large pieces are
 * compressed on the executor, because the caller is a Raft thread or a thread shared by all lanes.
 *
 * <p>Supports one write at a time. Any thread may close the sink; the last thread to use the compressor frees it. The
 * compressor is user code, so it is never called while holding the lock.
 */
public final class BlockSink implements StreamSink, StreamSink.WriteCompletion {
    private final StreamSink sink;
    private final BlockEncoder encoder;
    private final @Nullable CompressionPolicy policy;
    private final PeerEnvironment environment;
    private final PeerStats stats;
    private final Lane lane;

    // State of the write in flight.
    private @Nullable WriteCompletion completion;
    private long writeStartNanos;

    @GuardedBy("this") private boolean isEncoding;

    @GuardedBy("this") private boolean closed;

    public BlockSink(StreamSink sink, Extensions extensions, PeerEnvironment environment, PeerStats stats, Lane lane) {
        this.sink = sink;
        this.environment = environment;
        this.stats = stats;
        this.lane = lane;
        CompressionContexts contexts = environment.memory().compressionContexts();
        Optional<Compression> compression = extensions
                .compression()
                .filter(agreed -> contexts.isAvailable())
                .map(contexts::counted);
        policy = compression.isPresent() ? new CompressionPolicy(now()) : null;
        encoder = new BlockEncoder(extensions.hasChecksums(), compression, environment.memory());
    }

    private long now() {
        return environment.scheduler().nanoTime();
    }

    @Override
    public @Nullable Incarnation reader() {
        return sink.reader();
    }

    @Override
    public void write(ByteBuffer piece, WriteCompletion done) {
        boolean compresses = policy != null && policy.compresses(piece.remaining(), now());
        if (compresses && BlockEncoder.isLarge(piece.remaining())) {
            environment.executor().execute(() -> write(piece, true, done));
        } else {
            write(piece, compresses, done);
        }
    }

    private void write(ByteBuffer piece, boolean compresses, WriteCompletion done) {
        int before = piece.remaining();
        long start = compresses ? now() : 0;
        ByteBuffer block;
        try {
            block = encode(piece, compresses);
        } catch (Throwable e) {
            FatalErrors.report(e);
            done.failed(e);
            return;
        }
        completion = done;
        if (policy != null) {
            writeStartNanos = now();
            if (compresses) {
                policy.compressed(before, block.remaining(), start, writeStartNanos);
            }
            stats.compressed(lane, before, block.remaining());
        }
        sink.write(block, this);
    }

    private ByteBuffer encode(ByteBuffer piece, boolean compresses) throws IOException {
        if (!compresses) {
            return encoder.encode(piece, false);
        }
        synchronized (this) {
            if (closed) {
                throw PeerException.canceled("the stream has been closed");
            }
            isEncoding = true;
        }
        try {
            return encoder.encode(piece, true);
        } finally {
            boolean isLastUser;
            synchronized (this) {
                isEncoding = false;
                isLastUser = closed;
            }
            if (isLastUser) {
                encoder.close();
            }
        }
    }

    @Override
    public void succeeded() {
        encoder.written();
        if (policy != null) {
            policy.waited(now() - writeStartNanos);
        }
        Objects.requireNonNull(completion).succeeded();
    }

    @Override
    public void failed(Throwable cause) {
        Objects.requireNonNull(completion).failed(cause);
    }

    @Override
    public void end() {
        free();
        sink.end();
    }

    @Override
    public void close(Throwable cause) {
        free();
        sink.close(cause);
    }

    private void free() {
        encoder.abandon();
        boolean isLastUser;
        synchronized (this) {
            isLastUser = !closed && !isEncoding;
            closed = true;
        }
        if (isLastUser) {
            encoder.close();
        }
    }
}
