package dev.rafthttp.examples.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts with a log that was replaced with the records "a" and "b". Without a note, appends may be unsynced. */
class LogFileTest {
    private static final int SECTOR_BYTES = 512;

    private Path file;
    private LogFile log;
    private byte[] replaced;
    private Path noteFile;
    private byte[] note = {};

    @BeforeEach
    void replace(@TempDir Path directory) throws IOException {
        file = directory.resolve("log");
        noteFile = directory.resolve("log.synced");
        log = new LogFile(file);
        log.replace(2, i -> new byte[] {(byte) ('a' + i)});
        replaced = Files.readAllBytes(file);
    }

    @AfterEach
    void close() throws IOException {
        log.close();
    }

    @Test
    void shouldFailOnlyWhenLostEndWasSynced() throws IOException {
        int synced = append("c").length;
        note = Files.readAllBytes(noteFile);
        byte[] intact = append("d");

        for (int length = replaced.length; length < intact.length; length++) {
            byte[] cut = Arrays.copyOf(intact, length);
            for (byte[] changed : List.of(cut, Arrays.copyOf(cut, SECTOR_BYTES))) {
                if (length < synced) {
                    assertDamaged(changed, replaced.length);
                } else {
                    assertThat(read(changed)).containsExactly("a", "b", "c");
                }
            }
        }
    }

    @Test
    void shouldIgnoreNoteWhenItIsTorn() throws IOException {
        append("c");
        byte[] intact = Files.readAllBytes(noteFile);

        for (int i = 0; i < intact.length; i++) {
            for (byte[] torn : List.of(Arrays.copyOf(intact, i), flip(intact, i * Byte.SIZE), new byte[i + 1])) {
                note = torn;
                assertThat(read(replaced)).containsExactly("a", "b");
            }
        }
    }

    @Test
    void shouldIgnoreNoteWhenLogWasReplacedSince() throws IOException {
        append("c");
        note = Files.readAllBytes(noteFile);

        log.replace(2, i -> new byte[] {(byte) ('b' + i)});

        assertThat(read(Files.readAllBytes(file))).containsExactly("b", "c");
    }

    @Test
    void shouldFailWhenNoteHasNoLog() throws IOException {
        Files.delete(file);

        assertThatIOException().isThrownBy(() -> log.read(content -> {})).withMessageContaining("the file is missing");
    }

    @Test
    void shouldDropOnlyLastAppendedRecordWhenAnyBitChanges() throws IOException {
        int last = append("c").length;
        byte[] intact = append("d");

        for (int bit = 0; bit < intact.length * Byte.SIZE; bit++) {
            if (bit / Byte.SIZE < last) {
                assertDamaged(flip(intact, bit), startOfRecord(intact, bit / Byte.SIZE));
            } else {
                assertThat(read(flip(intact, bit))).containsExactly("a", "b", "c");
            }
        }
    }

    @Test
    void shouldFailWhenAnyBitOfReplacementChangesAndNothingFollows() throws IOException {
        for (int bit = 0; bit < replaced.length * Byte.SIZE; bit++) {
            assertDamaged(flip(replaced, bit), startOfRecord(replaced, bit / Byte.SIZE));
        }
    }

    @Test
    void shouldDropOnlyAppendedRecordsWhenCutAtAnyByte() throws IOException {
        int last = append("c").length;
        byte[] intact = append("d");

        for (int length = 0; length < intact.length; length++) {
            byte[] cut = Arrays.copyOf(intact, length);
            if (length < replaced.length) {
                assertDamaged(cut, startOfRecord(intact, length));
            } else {
                assertThat(read(cut)).isEqualTo(length < last ? List.of("a", "b") : List.of("a", "b", "c"));
            }
        }
    }

    @Test
    void shouldDropZerosWhenTheyFollowLastRecord() throws IOException {
        assertThat(read(Arrays.copyOf(replaced, SECTOR_BYTES))).containsExactly("a", "b");
    }

    @Test
    void shouldDropRecordWhoseFirstSectorIsZerosOnlyWhenItIsLast() throws IOException {
        int end = append("c".repeat(3 * SECTOR_BYTES)).length;
        byte[] zeroed = append("d");
        Arrays.fill(zeroed, replaced.length, replaced.length + SECTOR_BYTES, (byte) 0);

        assertThat(read(Arrays.copyOf(zeroed, end))).containsExactly("a", "b");
        assertDamaged(zeroed, replaced.length);
    }

    @Test
    void shouldDropTornRecordWhenItsContentContainsRecords() throws IOException {
        byte[] intact = append(new String(replaced, ISO_8859_1) + "c");

        assertThat(read(Arrays.copyOf(intact, intact.length - 1))).containsExactly("a", "b");
        assertThat(read(flip(intact, intact.length * Byte.SIZE - 1))).containsExactly("a", "b");
    }

    @Test
    void shouldFindLaterRecordWhenDamagedOneContainsHeaderThatSpansIt() throws IOException {
        String header = new String(append("x".repeat(1000)), replaced.length, LogFile.HEADER_BYTES, ISO_8859_1);
        Files.write(file, replaced);
        append(header);

        assertDamaged(flip(append("d"), replaced.length * Byte.SIZE), replaced.length);
    }

    /** Appends a record, and returns the file. */
    private byte[] append(String content) throws IOException {
        log.append(content.getBytes(ISO_8859_1));
        return Files.readAllBytes(file);
    }

    private List<String> read(byte[] bytes) throws IOException {
        Files.write(file, bytes);
        Files.write(noteFile, note);
        List<String> contents = new ArrayList<>();
        log.read(content -> contents.add(ISO_8859_1.decode(content).toString()));
        return contents;
    }

    private void assertDamaged(byte[] bytes, int offset) {
        assertThatIOException()
                .isThrownBy(() -> read(bytes))
                .withMessageContaining(file.toString())
                .withMessageContaining("offset " + offset + " ");
    }

    private static int startOfRecord(byte[] intact, int offset) {
        int start = 0;
        for (int next = 0;
                next <= offset;
                next += LogFile.HEADER_BYTES + ByteBuffer.wrap(intact).getInt(next)) {
            start = next;
        }
        return start;
    }

    static byte[] flip(byte[] bytes, int bit) {
        byte[] flipped = bytes.clone();
        flipped[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
        return flipped;
    }
}
