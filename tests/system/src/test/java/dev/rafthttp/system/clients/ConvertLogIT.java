package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Samples;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what tools/ConvertLog.java drops and rejects. {@link StoredDataIT} starts the stores on what it writes. */
class ConvertLogIT {
    private final Path directory;
    private final Path old;
    private final Path converted;

    ConvertLogIT(@TempDir Path directory) {
        this.directory = directory;
        old = directory.resolve("old");
        converted = directory.resolve("new");
    }

    static Command convert(String store, Path source, Path target) {
        return Command.of(Jvm.JAVA, Checkout.resolve("tools/ConvertLog.java"), store, source, target);
    }

    /** A crash leaves a part of the last record, and some file systems fill the rest with zeros. */
    @ParameterizedTest
    @CsvSource({"java-raft, 3, 0", "etcd-raft, 9, 0", "raft-rs, 9, 4096", "openraft, 0, 4096"})
    void shouldDropAndReportIncompleteLastRecord(String store, int written, int zeros) throws IOException {
        byte[] log = sampleLog(store);
        List<Integer> offsets = recordOffsets(log);
        int last = offsets.get(offsets.size() - 1);
        Files.write(old.resolve("log"), Arrays.copyOf(log, last));
        assertThat(convert(store, old, directory.resolve("expected")).check()).doesNotContain("dropped");
        byte[] torn = Arrays.copyOf(Arrays.copyOf(log, last + written), last + written + zeros);
        Files.write(old.resolve("log"), torn);

        String output = convert(store, old, converted).check();

        assertThat(output).contains("incomplete last record of " + (written + zeros) + " bytes at offset " + last);
        assertThat(converted.resolve("log")).hasSameBinaryContentAs(directory.resolve("expected/log"));
        assertThat(old.resolve("log")).hasBinaryContent(torn);
    }

    /** The bytes 0 to 3 of a record are its length, 4 to 7 its checksum, and the rest its content. */
    @ParameterizedTest
    @CsvSource({"java-raft, 1", "etcd-raft, 3", "raft-rs, 5", "openraft, 9"})
    void shouldRejectDamagedRecordWhenIntactOneFollows(String store, int damagedByte) throws IOException {
        byte[] log = sampleLog(store);
        List<Integer> offsets = recordOffsets(log);
        int lastButOne = offsets.get(offsets.size() - 2);
        log[lastButOne + damagedByte] ^= 0x10;
        Files.write(old.resolve("log"), log);

        assertRejected(store, converted, old.resolve("log") + ": the record at offset " + lastButOne + " is damaged");
        assertThat(old.resolve("log")).hasBinaryContent(log);
    }

    @Test
    void shouldRejectDamagedFirstRecordWhenItIsAlsoTheLast() throws IOException {
        byte[] log = sampleLog("raft-rs");
        Files.write(old.resolve("log"), Arrays.copyOf(log, recordOffsets(log).get(1) - 1));

        assertRejected("raft-rs", converted, "the record at offset 0 is damaged");
    }

    @ParameterizedTest
    @ValueSource(strings = {"java-raft", "etcd-raft"})
    void shouldRejectLogWhenItHasVersion2(String store) throws IOException {
        Samples.copy("9380d353b/" + store, old);

        assertRejected(store, converted, "already has version 2");
    }

    @Test
    void shouldRejectTargetWhenItExistsOrIsInsideSource() throws IOException {
        sampleLog("etcd-raft");

        assertRejected("etcd-raft", old, "already exists");
        assertRejected("etcd-raft", old.resolve("new"), "is inside the old directory");
    }

    @Test
    void shouldWritePrivateFiles() throws IOException {
        convert("java-raft", Samples.path("61054d19b/java-raft"), converted).check();

        assertThat(walk(converted))
                .hasSize(4)
                .allSatisfy(path -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                        .isEqualTo(Files.isDirectory(path) ? "rwx------" : "rw-------"));
    }

    private void assertRejected(String store, Path target, String cause) throws IOException {
        List<Path> before = walk(directory);

        Command.Result result = convert(store, old, target).run();

        assertThat(result.status()).isOne();
        assertThat(result.stderr()).contains(cause);
        assertThat(walk(directory)).isEqualTo(before);
    }

    private byte[] sampleLog(String store) throws IOException {
        return Files.readAllBytes(Samples.copy("61054d19b/" + store, old).resolve("log"));
    }

    private static List<Integer> recordOffsets(byte[] log) {
        List<Integer> offsets = new ArrayList<>();
        for (int offset = 0;
                offset < log.length;
                offset += 8 + ByteBuffer.wrap(log).getInt(offset)) {
            offsets.add(offset);
        }
        return offsets;
    }

    private static List<Path> walk(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.sorted().toList();
        }
    }
}
