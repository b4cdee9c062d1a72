package dev.rafthttp.relay.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.AccessLimits;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.internal.jetty.MinDataRate;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import dev.rafthttp.testkit.RandomChunks;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.eclipse.jetty.io.Content;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Lets any body pass through what looks at the header of a snapshot on its way through the relay. */
public class SnapshotHeaderFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 1_000;
    private static final int LIMIT = 4 << 10;

    /** Jazzer's entry. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, SnapshotHeaderFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldShowTheMessageAndChangeNothingWhateverPasses(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        List<ByteString> found = new ArrayList<>();
        List<Refused> broken = new ArrayList<>();
        // One half of all messages may not pass.
        SnapshotHeader header = new SnapshotHeader(
                new Body(input),
                LIMIT,
                MemoryBudget.unlimited().open(),
                new MinDataRate(AccessLimits.OF_JVM, () -> 0),
                message -> {
                    found.add(message);
                    return message.size() % 2 == 0;
                },
                broken::add);

        ByteArrayOutputStream passed = new ByteArrayOutputStream();
        boolean isRefused = false;
        for (Content.Chunk chunk = header.read(); chunk != null; chunk = chunk.isLast() ? null : header.read()) {
            if (Content.Chunk.isFailure(chunk)) {
                isRefused = true;
                break;
            }
            byte[] bytes = new byte[chunk.remaining()];
            chunk.getByteBuffer().get(bytes);
            passed.writeBytes(bytes);
        }

        assertThat(found.size() + broken.size()).isEqualTo(1);
        if (found.isEmpty()) {
            assertThat(isRefused)
                    .as("whether what was not inspected is refused")
                    .isTrue();
        } else {
            int end = Long.BYTES + Math.toIntExact(ByteBuffer.wrap(input).getLong());
            assertThat(found.get(0).toByteArray()).isEqualTo(Arrays.copyOfRange(input, Long.BYTES, end));
            assertThat(isRefused).isEqualTo(found.get(0).size() % 2 != 0);
            assertThat(!isRefused || passed.size() < end).isTrue();
        }
        assertThat(passed.toByteArray()).isEqualTo(isRefused ? Arrays.copyOf(input, passed.size()) : input);
    }

    /** A body in pieces. */
    private static final class Body implements Content.Source {
        private final Iterator<byte[]> pieces;

        Body(byte[] input) {
            pieces = RandomChunks.of(input).iterator();
        }

        @Override
        public Content.Chunk read() {
            return pieces.hasNext()
                    ? Content.Chunk.from(ByteBuffer.wrap(pieces.next()), !pieces.hasNext())
                    : Content.Chunk.EOF;
        }

        @Override
        public void demand(Runnable demandCallback) {
            throw new AssertionError("all is there");
        }

        @Override
        public void fail(Throwable failure) {
            throw new AssertionError("nobody gives up", failure);
        }
    }
}
