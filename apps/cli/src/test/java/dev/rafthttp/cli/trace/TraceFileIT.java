package dev.rafthttp.cli.trace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.raftpb.Message;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a writer has written, a reader reads. */
class TraceFileIT {
    private static final String TIME = "2026-12-24T03:30:00Z";

    /** The sink has enough when it has this message. */
    private static final long ENOUGH = Long.MAX_VALUE;

    @TempDir
    private Path folder;

    /** What was read until the sink had enough. */
    private static final class Read implements TraceReader.Sink {
        private final List<Long> indexes = new ArrayList<>();
        private final List<String> gaps = new ArrayList<>();
        private final Set<Instant> times = new HashSet<>();

        @Override
        public boolean message(long line, Instant time, Routed routed) {
            Message message = routed.message();
            times.add(time);
            indexes.add(message.getIndex());
            return message.getIndex() != ENOUGH;
        }

        @Override
        public void gap(String what) {
            gaps.add(what);
        }
    }

    private static String line(long index) {
        return "{\"time\":\"" + TIME + "\",\"bytes\":9,\"message\":{\"type\":\"MsgApp\",\"index\":\"" + index
                + "\"}}\n";
    }

    private static Read read(byte[] trace) throws IOException {
        Read read = new Read();
        TraceReader.read(new ByteArrayInputStream(trace), read);
        return read;
    }

    private static Read read(String text) throws IOException {
        return read(text.getBytes(StandardCharsets.UTF_8));
    }

    private static List<Long> indexes(Path file) throws IOException {
        Read read = read(Files.readAllBytes(file));
        assertThat(read.gaps).isEmpty();
        assertThat(read.times).isSubsetOf(Instant.parse(TIME));
        return read.indexes;
    }

    /** A compressed trace of messages with random indexes. */
    private byte[] compressed(int messages) throws IOException {
        Path file = folder.resolve("compressed");
        Random random = new Random(2);
        try (TraceWriter writer = new TraceWriter(file, 1 << 30)) {
            for (int i = 0; i < messages; i++) {
                writer.write(line(random.nextInt(900_000)).getBytes(StandardCharsets.UTF_8));
            }
        }
        return Files.readAllBytes(file);
    }

    @Test
    void shouldReadWhatWasWrittenInPiecesOfAnySize() throws IOException {
        Path file = folder.resolve("trace");
        StringBuilder text = new StringBuilder();
        List<Long> expected = LongStream.rangeClosed(1, 1_000).boxed().toList();
        expected.forEach(index -> text.append(line(index)));
        byte[] bytes = text.toString().getBytes(StandardCharsets.UTF_8);
        Random random = new Random(1);
        try (TraceWriter writer = new TraceWriter(file, 1 << 20)) {
            int at = 0;
            while (at < bytes.length) {
                int length = Math.min(1 + random.nextInt(500), bytes.length - at);
                writer.write(bytes, at, length);
                at += length;
            }
        }

        assertThat(indexes(file)).isEqualTo(expected);
        assertThat(TraceWriter.older(file)).doesNotExist();
    }

    @Test
    void shouldKeepTheNewestMessagesWithinTheLimitWhenTheFileIsFull() throws IOException {
        Path file = folder.resolve("trace");
        int maxBytes = 200_000;
        long last = 30_000;
        long largest = 0;
        try (TraceWriter writer = new TraceWriter(file, maxBytes)) {
            for (long index = 1; index <= last; index++) {
                writer.write(line(index).getBytes(StandardCharsets.UTF_8));
                if (index % 500 == 0) {
                    writer.flush();
                    largest = Math.max(largest, size(file) + size(TraceWriter.older(file)));
                }
            }
        }

        assertThat(largest).isBetween(maxBytes / 4L, (long) maxBytes);
        List<Long> kept = new ArrayList<>(indexes(TraceWriter.older(file)));
        kept.addAll(indexes(file));
        assertThat(kept.size()).isBetween(1_000, (int) last - 1);
        assertThat(kept)
                .isEqualTo(LongStream.rangeClosed(last - kept.size() + 1, last)
                        .boxed()
                        .toList());
    }

    private static long size(Path file) throws IOException {
        return Files.exists(file) ? Files.size(file) : 0;
    }

    @Test
    void shouldReplaceBothFilesWhenATraceBeginsAnew() throws IOException {
        Path file = folder.resolve("trace");
        Files.writeString(file, line(1));
        Files.writeString(TraceWriter.older(file), line(2));

        new TraceWriter(file, 1 << 20).close();

        assertThat(indexes(file)).isEmpty();
        assertThat(TraceWriter.older(file)).doesNotExist();
    }

    @Test
    void shouldTellOfMissedMessagesAndStopWhenTheSinkHasEnough() throws IOException {
        Read missing = read(line(1) + "{\"missed\":7}\n" + line(2));
        assertThat(missing.indexes).containsExactly(1L, 2L);
        assertThat(missing.gaps).singleElement().asString().startsWith("7 messages are missing at line 2: ");

        assertThat(read(line(ENOUGH) + line(2)).indexes).containsExactly(ENOUGH);
    }

    @Test
    void shouldTellThatTheEndIsMissingWhenTheLastLineIsCut() throws IOException {
        String second = line(2);
        String text = line(1) + second.substring(0, second.length() / 2);

        Read read = read(text);

        assertThat(read.indexes).containsExactly(1L);
        assertThat(read.gaps)
                .singleElement()
                .asString()
                .startsWith("the trace ends at offset " + text.length() + " without its end");
    }

    @Test
    void shouldReadWhatIsThereWhenACompressedFileIsCutAnywhere() throws IOException {
        byte[] whole = compressed(100);
        List<Long> all = read(whole).indexes;
        for (int length = 1; length < whole.length; length++) {
            Read read = read(Arrays.copyOf(whole, length));

            assertThat(read.indexes).isEqualTo(all.subList(0, read.indexes.size()));
            assertThat(read.gaps).singleElement().asString().contains("at offset " + length + " without its end");
        }
    }

    @Test
    void shouldNameThePlaceWhenACompressedFileIsDamaged() throws IOException {
        byte[] whole = compressed(2_000);
        List<Long> all = read(whole).indexes;
        int noticed = 0;
        Random random = new Random(3);
        for (int i = 0; i < 30; i++) {
            byte[] damaged = whole.clone();
            int offset = 100 + random.nextInt(whole.length - 100);
            damaged[offset] ^= (byte) (1 << random.nextInt(8));
            Read read = new Read();
            try {
                TraceReader.read(new ByteArrayInputStream(damaged), read);
                // Nothing but the length of the last block may be wrong, which looks as if the file was cut.
                assertThat(read.gaps).as("byte %d", offset).isNotEmpty();
            } catch (IOException e) {
                assertThat(e).as("byte %d", offset).hasMessageMatching("(?s).*(offset|line) \\d+.*");
                noticed++;
            }
            int before = (int) ((long) all.size() * (offset - 1_000) / whole.length);
            if (before > 0) {
                assertThat(read.indexes.subList(0, before)).isEqualTo(all.subList(0, before));
            }
        }
        assertThat(noticed).isPositive();
    }

    @Test
    void shouldReadWhatIsFlushedWhileTheFileIsBeingWritten() throws IOException {
        Path file = folder.resolve("trace");
        try (TraceWriter writer = new TraceWriter(file, 1 << 30)) {
            writer.write((line(1) + line(2)).getBytes(StandardCharsets.UTF_8));
            writer.flush();

            assertThat(read(Files.readAllBytes(file)).indexes).containsExactly(1L, 2L);
        }
    }

    @Test
    void shouldNameTheLineWhenItIsNotOfATrace() {
        assertThatThrownBy(() -> read(line(1) + "nothing\n" + line(2)))
                .hasMessageStartingWith("line 2 is not one of a trace");
        assertThatThrownBy(() -> read("{}\n")).hasMessageContaining("line 1 has neither");
        assertThatThrownBy(() -> read(line(1).replace("MsgApp", "MsgNone"))).hasMessageContaining("line 1: ");
    }

    @ParameterizedTest
    @ValueSource(chars = {'x', ','})
    void shouldRefuseALineThatNeverEnds(char filling) {
        InputStream endless = new InputStream() {
            @Override
            public int read() {
                return filling;
            }
        };

        assertThatThrownBy(() -> TraceReader.read(endless, new Read()))
                .isInstanceOf(IOException.class)
                .hasMessageStartingWith("line 1 would take more than");
    }
}
