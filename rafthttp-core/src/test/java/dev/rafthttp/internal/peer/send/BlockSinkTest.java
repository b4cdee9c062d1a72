package dev.rafthttp.internal.peer.send;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedPoster;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerHarness;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.spi.Compression;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The compressor is user code, so the sink must close it exactly once and without holding its lock. */
class BlockSinkTest {
    private final List<Boolean> lockedAtClose = new ArrayList<>();
    private final BlockSink sink;

    BlockSinkTest() {
        PeerEnvironment environment = new PeerFixture().environment();
        Peer peer = new Peer(
                environment, PeerHarness.ID, List.of(PeerHarness.URL), Dialect.PUSH, false, new ScriptedPoster());
        Extensions extensions =
                new Extensions(true, false, false, false, Optional.empty(), Optional.of(new EndingCompressor()));
        sink = new BlockSink(new ScriptedSink(), extensions, environment, peer.stats(), Lane.MESSAGE);
    }

    @Test
    void shouldCloseCompressorOutsideLockWhenIdleStreamEnds() {
        sink.end();
        sink.end();

        assertThat(lockedAtClose).containsExactly(false);
    }

    @Test
    void shouldCloseCompressorOutsideLockWhenBusyStreamEnds() {
        sink.write(ByteBuffer.allocate(1000), new StreamSink.WriteCompletion() {
            @Override
            public void succeeded() {}

            @Override
            public void failed(Throwable cause) {}
        });

        assertThat(lockedAtClose).containsExactly(false);
    }

    /** A compressor that ends the stream from inside {@code compress}. */
    private final class EndingCompressor implements Compression, Compression.Compressor {
        @Override
        public String name() {
            return "ending";
        }

        @Override
        public Compressor newCompressor() {
            return this;
        }

        @Override
        public Decompressor newDecompressor() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void compress(ByteBuffer input, ByteBuffer output, boolean isLast) {
            sink.end();
            output.put(input);
        }

        @Override
        public void close() {
            lockedAtClose.add(Thread.holdsLock(sink));
        }
    }
}
