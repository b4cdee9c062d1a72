package dev.rafthttp.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.fixture.StreamBodies;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.zstd.ZstdCompression;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code rafthttp decode} with golden captures produced by etcd. */
class DecodeTest {
    private static final Path GOLDEN = Checkout.resolve("rafthttp-core/src/test/resources/golden");
    private static final String WRITER = "8e9e05c52164694d";
    private static final String READER = "91bc3c398fb3c146";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @TempDir
    private Path directory;

    @Test
    void shouldPrintOneLinePerMessage() {
        int status =
                run("decode", "--stream=msgappv2", "--local=" + READER, "--remote=" + WRITER, golden("seed-sequence"));

        assertThat(errLines()).isEmpty();
        assertThat(status).isZero();
        assertThat(outLines())
                .hasSize(6)
                .allMatch(line -> line.contains(WRITER + " → " + READER + "  MsgApp "))
                .first()
                .asString()
                .matches(" +0  .*  term 1  index 0  entries 3  bytes \\d+  commit 0");
    }

    @Test
    void shouldPrintContiguousFrameOffsets() throws IOException {
        run("decode", "--stream=msgappv2", "--json", golden("random"));

        long offset = 0;
        for (String line : outLines()) {
            JsonObject object = JsonParser.parseString(line).getAsJsonObject();
            assertThat(object.get("offset").getAsLong()).isEqualTo(offset);
            offset += object.get("bytes").getAsLong();
        }
        assertThat(outLines()).hasSize(400);
        assertThat(offset).isEqualTo(Files.size(Path.of(golden("random"))));
    }

    @Test
    void shouldOmitMemberIdsWhenNotSpecified() {
        run("decode", "--stream=msgappv2", golden("seed-sequence"));

        assertThat(outLines().get(0)).contains(WRITER + " → " + READER);
        assertThat(outLines().get(1)).contains("- → -");
    }

    @ParameterizedTest
    @CsvSource({"msgappv2, msgappv2-link-heartbeats", "message, message-link-heartbeats"})
    void shouldPrintLinkHeartbeats(String stream, String capture) {
        int status = run(
                "decode", "--stream", stream, GOLDEN.resolve(capture + ".bin").toString());

        assertThat(status).isZero();
        assertThat(outLines()).anyMatch(line -> line.matches(" +\\d+  link heartbeat  bytes \\d+"));
    }

    @Test
    void shouldPrintAllMessageTypes() {
        run(
                "decode",
                "--stream=message",
                GOLDEN.resolve("message-all-types.bin").toString());

        assertThat(outLines()).hasSize(17).anyMatch(line -> line.contains("  MsgHeartbeatResp "));
    }

    @Test
    void shouldPrintSnapshotDataSize() {
        int status = run(
                "decode",
                "--stream=snapshot",
                "--json",
                GOLDEN.resolve("raft-snapshot.bin").toString());

        assertThat(status).isZero();
        assertThat(outLines()).hasSize(2);
        assertThat(outLines().get(0)).contains("\"type\":\"MsgSnap\"", "\"index\":\"100001\"");
        assertThat(outLines().get(1)).isEqualTo("{\"offset\":94,\"bytes\":307205,\"snapshotData\":true}");
    }

    @Test
    void shouldFailWhenSnapshotDoesNotStartWithMsgSnap() {
        int status = run(
                "decode",
                "--stream=snapshot",
                GOLDEN.resolve("message-all-types.bin").toString());

        assertThat(status).isEqualTo(1);
        assertThat(errLines()).singleElement().asString().contains("expected MsgSnap, but got Msg");
    }

    @Test
    void shouldPrintCompleteFramesWhenCaptureIsTruncated() throws IOException {
        byte[] complete = Files.readAllBytes(Path.of(golden("seed-sequence")));
        Path truncated = Files.write(directory.resolve("cut"), Arrays.copyOf(complete, complete.length - 1));

        int status = run("decode", "--stream=msgappv2", truncated.toString());

        assertThat(status).isEqualTo(1);
        assertThat(outLines()).hasSize(5);
        assertThat(errLines())
                .singleElement()
                .asString()
                .matches("rafthttp decode: cannot decode .*cut: corrupt frame at offset 406: capture truncated"
                        + " in the frame"
                        + " starting at offset \\d+");
    }

    @Test
    void shouldReportOffsetWhenFrameIsCorrupt() throws IOException {
        byte[] bytes = Files.readAllBytes(Path.of(golden("seed-sequence")));
        bytes[0] = 7;
        Path damaged = Files.write(directory.resolve("damaged"), bytes);

        int status = run("decode", "--stream=msgappv2", damaged.toString());

        assertThat(status).isEqualTo(1);
        assertThat(outLines()).isEmpty();
        assertThat(errLines())
                .containsExactly("rafthttp decode: cannot decode " + damaged
                        + ": corrupt frame at offset 0: unknown frame type 7");
    }

    @Test
    void shouldReportLimitWhenFrameIsTooLarge() throws IOException {
        byte[] huge = new byte[Long.BYTES];
        Arrays.fill(huge, (byte) 0x7f);
        Path file = Files.write(directory.resolve("huge"), huge);

        int status = run("decode", "--stream=snapshot", file.toString());

        assertThat(status).isEqualTo(1);
        assertThat(errLines())
                .singleElement()
                .asString()
                .contains("offset 0", "limit of " + MemoryBudget.ofProcess().maxMessageBytes() + " bytes");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7, 8, 93})
    void shouldFailWhenSnapshotMessageIsTruncated(int bytes) throws IOException {
        byte[] complete = Files.readAllBytes(GOLDEN.resolve("raft-snapshot.bin"));
        Path truncated = Files.write(directory.resolve("cut"), Arrays.copyOf(complete, bytes));

        int status = run("decode", "--stream=snapshot", truncated.toString());

        assertThat(status).isEqualTo(1);
        assertThat(outLines()).isEmpty();
        assertThat(errLines())
                .singleElement()
                .asString()
                .endsWith("offset " + bytes + ": capture truncated in the snapshot message");
    }

    @Test
    void shouldPrintNumericTypeWhenTypeIsUnknown() throws IOException {
        // A message with type 99 and term 5.
        Path file = Files.write(directory.resolve("later"), new byte[] {0, 0, 0, 0, 0, 0, 0, 4, 0x08, 99, 0x20, 5});

        int status = run("decode", "--stream=message", file.toString());

        assertThat(status).isZero();
        assertThat(outLines()).singleElement().asString().contains("  type 99 ", "  term 5  ");
    }

    @Test
    void shouldFailWhenFileIsMissing() {
        int status = run("decode", "--stream=message", directory.resolve("none").toString());

        assertThat(status).isEqualTo(1);
        assertThat(errLines()).singleElement().asString().endsWith("none: no such file");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        --stream=message --local=xyz - | --local "xyz": expected 1 to 16 hexadecimal digits
        --stream=http -                | --stream "http": expected msgappv2, message or snapshot
        --stream=message               | Missing required parameter: 'FILE'
        """)
    void shouldRejectInvalidOption(String options, String error) {
        assertThat(run(("decode " + options).split(" ", -1))).isEqualTo(2);

        assertThat(errLines()).singleElement().asString().startsWith("rafthttp decode: " + error);
    }

    @Test
    void shouldExitQuietlyWhenOutputIsClosed() {
        PrintStream closed = new PrintStream(new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new IOException("Broken pipe");
            }
        });

        int status = Main.run(
                new String[] {"decode", "--stream=msgappv2", golden("random")},
                Map.of(),
                closed,
                print(err),
                new CountDownLatch(1));

        assertThat(status).isZero();
        assertThat(errLines()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"crc32c, 1000", "zstd, 1000", "'full-acks, crc32c-optional, zstd', 100000"})
    void shouldDecodeFramesInChecksummedOrCompressedBlocks(String extensions, int blockBytes) throws IOException {
        List<String> expected = linesOf("random");
        Path file = write("blocks", blocks("random", extensions, blockBytes));

        int status = run("decode", "--stream=msgappv2", "--extensions", extensions, file.toString());

        assertThat(errLines()).isEmpty();
        assertThat(status).isZero();
        assertThat(outLines()).hasSize(400).isEqualTo(expected);
    }

    @Test
    void shouldReadExtensionsFromCapturedResponse() throws IOException {
        List<String> expected = linesOf("seed-sequence");
        List<byte[]> sent = new ArrayList<>(List.of(ascii("GET /raft/probing HTTP/1.1\r\nHost: a\r\n\r\n"
                + "POST /raft/stream/other HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n"
                + "POST /raft/stream/msgappv2 HTTP/1.1\r\nHost: a\r\n"
                + "X-Rafthttp-Extensions: crc32c, zstd\r\nTransfer-Encoding: chunked\r\n\r\n")));
        for (byte[] block : blocks("seed-sequence", "crc32c", 100)) {
            sent.addAll(List.of(ascii(Integer.toHexString(block.length) + "\r\n"), block, ascii("\r\n")));
        }
        String request = write("request", sent).toString();
        Path response = Files.writeString(
                directory.resolve("response"),
                "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"
                        + "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n"
                        + "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n"
                        + "x-rafthttp-extensions: quiet, crc32c\r\n\r\n");

        assertThat(run("decode", "--stream=msgappv2", "--response=" + response, request))
                .isZero();
        assertThat(run("decode", "--stream=msgappv2", request)).isEqualTo(1);

        assertThat(outLines()).isEqualTo(expected);
        assertThat(errLines()).singleElement().asString().endsWith("specify --response or --extensions");
    }

    @Test
    void shouldFailWhenCaptureContainsNoStream() throws IOException {
        Path probe = Files.writeString(directory.resolve("probe"), "GET /raft/probing HTTP/1.1\r\nHost: a\r\n\r\n");

        assertThat(run("decode", "--stream=message", probe.toString())).isEqualTo(1);
        assertThat(errLines()).singleElement().asString().endsWith("no stream or snapshot found in the capture");
    }

    @Test
    void shouldReportBlockOffsetWhenChecksumIsInvalid() throws IOException {
        // The first block contains exactly the first frame.
        List<byte[]> blocks = blocks("seed-sequence", "crc32c", 114);
        blocks.get(1)[20] ^= 1;
        Path file = write("altered", blocks);

        int status = run("decode", "--stream=msgappv2", "--extensions=crc32c", file.toString());

        assertThat(status).isEqualTo(1);
        assertThat(outLines()).hasSize(1);
        assertThat(errLines())
                .singleElement()
                .asString()
                .contains("offset 121: block of 114 bytes does not match its checksum");
    }

    @Test
    void shouldReportOffsetWhenBlockIsTruncated() throws IOException {
        List<byte[]> blocks = blocks("seed-sequence", "crc32c", 114);
        Path file = write("cut", List.of(blocks.get(0), Arrays.copyOf(blocks.get(1), 9)));

        assertThat(run("decode", "--stream=msgappv2", "--extensions=crc32c", file.toString()))
                .isEqualTo(1);
        assertThat(errLines()).singleElement().asString().endsWith("offset 130: capture truncated in a block");
    }

    @ParameterizedTest
    @CsvSource({
        "--stream=message --extensions=gzip, expected one or more of crc32c",
        "--stream=snapshot --extensions=zstd, cannot be combined with --extensions or --response",
        "--stream=message --extensions=zstd --response=r, cannot be combined with --extensions",
        "--stream=message --response=none, cannot read file: no such file"
    })
    void shouldRejectInvalidExtensionOptions(String options, String expected) {
        assertThat(run(("decode " + options + " file").split(" "))).isEqualTo(2);
        assertThat(errLines()).singleElement().asString().contains(expected);
    }

    @Test
    void shouldDecodeRepeatedGroupHeartbeats() throws IOException {
        Message heartbeat = Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(1)
                .setTo(2)
                .build();
        Path body = Files.write(directory.resolve("body"), StreamBodies.inGroups(heartbeat, 7, 8, 7, 8));

        assertThat(run("decode", "--stream=message", "--extensions=groups", "--remote=a", "--local=b", body.toString()))
                .isZero();

        assertThat(out.toString(StandardCharsets.UTF_8)
                        .lines()
                        .map(line -> line.replaceAll(".* (a → b) .* (group \\d).*", "$1 $2")))
                .containsExactly("a → b group 7", "a → b group 8", "a → b group 7", "a → b group 8");
    }

    @Test
    void shouldFailWhenChunkIsMalformed() throws IOException {
        Path capture = Files.writeString(
                directory.resolve("chunk"), "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nxyz\r\n");

        assertThat(run("decode", "--stream=message", capture.toString())).isEqualTo(1);
        assertThat(errLines()).singleElement().asString().contains("invalid HTTP");
    }

    private List<String> linesOf(String name) {
        run("decode", "--stream=msgappv2", golden(name));
        List<String> lines = outLines();
        out.reset();
        return lines;
    }

    private static List<byte[]> blocks(String name, String extensions, int blockBytes) throws IOException {
        return StreamBodies.blocks(
                Files.readAllBytes(Path.of(golden(name))),
                blockBytes,
                extensions.contains("crc32c"),
                extensions.contains("zstd") ? Optional.of(new ZstdCompression()) : Optional.empty());
    }

    private Path write(String name, List<byte[]> pieces) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        pieces.forEach(all::writeBytes);
        return Files.write(directory.resolve(name), all.toByteArray());
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static String golden(String name) {
        return GOLDEN.resolve("msgappv2-" + name + ".bin").toString();
    }

    private int run(String... args) {
        return Main.run(args, Map.of(), print(out), print(err), new CountDownLatch(1));
    }

    private static PrintStream print(ByteArrayOutputStream bytes) {
        return new PrintStream(bytes, true, StandardCharsets.UTF_8);
    }

    private List<String> outLines() {
        return out.toString(StandardCharsets.UTF_8).lines().toList();
    }

    private List<String> errLines() {
        return err.toString(StandardCharsets.UTF_8).lines().toList();
    }
}
