package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Delivery;
import dev.rafthttp.conformance.member.PushedFeed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Blocks;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;

/** Test cases for the checksum and compression extensions, which wrap frames in blocks. */
final class BlockStreams {
    private static final StreamKind MESSAGE = StreamKind.MESSAGE;
    private static final Set<String> CRC32C = Set.of("crc32c");
    private static final Set<String> ZSTD = Set.of("zstd");
    private static final Set<String> BOTH = Set.of("crc32c", "zstd");

    /** Encodes a frame as one or more blocks. */
    private interface Wrapping extends BiFunction<Blocks, byte[], byte[]> {}

    private BlockStreams() {}

    static List<Case> all() {
        String damaged = "No part of a corrupt block is delivered.";
        String wrong = "An invalid block closes the stream.";
        return List.of(
                passes("crc32c", CRC32C, "one block per message", Blocks::plain),
                passes("crc32c-optional", Set.of("crc32c-optional"), "one block per message", Blocks::plain),
                passes(
                        "cut",
                        CRC32C,
                        "frames split across two blocks",
                        (blocks, frame) -> Frames.join(
                                blocks.plain(Arrays.copyOf(frame, 5)),
                                blocks.plain(Arrays.copyOfRange(frame, 5, frame.length)))),
                passes(
                        "zstd",
                        ZSTD,
                        "compressed blocks that share one zstd window",
                        (blocks, frame) -> blocks.compressed(Blocks.SMALL, frame)),
                passes(
                        "mixed",
                        BOTH,
                        "blocks of all kinds, with checksums",
                        (blocks, frame) -> Frames.join(
                                blocks.compressed(Blocks.SMALL, MESSAGE.linkHeartbeat()),
                                blocks.plain(MESSAGE.linkHeartbeat()),
                                blocks.compressed(Blocks.LARGE, frame))),
                closesStream(
                        "damaged",
                        damaged,
                        CRC32C,
                        "a block with a flipped bit in its message",
                        (blocks, frame) -> flip(blocks.plain(frame), 2 + frame.length)),
                closesStream(
                        "damaged-length",
                        damaged,
                        CRC32C,
                        "a block with a flipped bit in its length field",
                        (blocks, frame) -> flip(blocks.plain(frame), 0)),
                closesStream(
                        "missing",
                        "The checksum is cumulative over all blocks.",
                        CRC32C,
                        "a valid block, with the preceding block omitted",
                        (blocks, frame) -> {
                            blocks.plain(MESSAGE.linkHeartbeat());
                            return blocks.plain(frame);
                        }),
                closesStream(
                        "unknown-kind",
                        wrong,
                        CRC32C,
                        "a block with an undefined kind (3)",
                        (blocks, frame) -> blocks.block(3, frame)),
                closesStream("empty", wrong, CRC32C, "an empty block", (blocks, frame) -> blocks.plain(Checks.EMPTY)),
                closesStream(
                        "too-long",
                        wrong,
                        CRC32C,
                        "a plain block header that declares 131,073 bytes",
                        (blocks, frame) -> Blocks.header(Blocks.PLAIN, Blocks.MAX_BYTES + 1)),
                closesStream(
                        "not-negotiated",
                        wrong,
                        CRC32C,
                        "a compressed block on a stream that did not negotiate `zstd`",
                        (blocks, frame) -> blocks.compressed(Blocks.SMALL, frame)),
                closesStream(
                        "invalid-zstd",
                        wrong,
                        ZSTD,
                        "a compressed block with invalid zstd data",
                        (blocks, frame) -> blocks.block(Blocks.SMALL, frame)),
                closesStream(
                        "bomb",
                        wrong,
                        ZSTD,
                        "a small compressed block (kind 1) that decompresses to more than 16,384 bytes",
                        (blocks, frame) -> blocks.compressed(
                                Blocks.SMALL,
                                Frames.join(Collections.nCopies(Blocks.SMALL_BYTES / frame.length + 1, frame)
                                        .toArray(byte[][]::new)))),
                Case.of(
                        "block.batches",
                        Section.NEGOTIATION,
                        "The first batch negotiates extensions for the entire stream.",
                        "a checksummed block split across two batches",
                        "`crc32c` in the first response; the message is delivered",
                        BlockStreams::batched,
                        Precondition.PUSH));
    }

    private static byte[] flip(byte[] bytes, int index) {
        bytes[index] ^= 1;
        return bytes;
    }

    private static Blocks blocks(Set<String> tokens) {
        return new Blocks(!tokens.equals(ZSTD));
    }

    private static Case passes(String id, Set<String> tokens, String sent, Wrapping wrapping) {
        return Case.of(
                "block." + id,
                Section.NEGOTIATION,
                "The frame stream is the concatenation of the block contents.",
                sent,
                "three messages are delivered in order",
                subject -> {
                    try (PushedFeed feed = Extensions.open(subject, MESSAGE, tokens);
                            Blocks blocks = blocks(tokens)) {
                        for (int i = 0; i < 3; i++) {
                            long mark = subject.nextMark();
                            feed.write(wrapping.apply(blocks, Checks.marked(subject, MESSAGE, mark)));
                            expectNext(subject, mark);
                        }
                        Acknowledgements.expectCount(subject, feed, 3);
                    }
                },
                Precondition.PUSH);
    }

    private static Case closesStream(String id, String rule, Set<String> tokens, String sent, Wrapping wrapping) {
        return Case.of(
                "block." + id,
                Section.NEGOTIATION,
                rule,
                sent,
                "the stream is closed and nothing is delivered",
                subject -> {
                    try (PushedFeed feed = Extensions.open(subject, MESSAGE, tokens);
                            Blocks blocks = blocks(tokens)) {
                        Checks.expectClosed(
                                subject,
                                feed,
                                wrapping.apply(blocks, Checks.marked(subject, MESSAGE, subject.nextMark())));
                    }
                    Checks.expectNewStream(subject, MESSAGE);
                },
                Precondition.PUSH);
    }

    private static void batched(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        BatchedStream stream = new BatchedStream(subject, MESSAGE);
        Response first = stream.exchange(stream.first().with(Request.EXTENSIONS, "crc32c"), Checks.EMPTY);
        Checks.assumeSupported(first, "batches");
        if (Extensions.inUse(first.headers()).isEmpty()) {
            throw new UnsupportedFeatureException("crc32c");
        }
        Extensions.expectInUse(first.headers(), CRC32C);
        long mark = subject.nextMark();
        try (Blocks blocks = blocks(CRC32C)) {
            byte[] block = blocks.plain(Checks.marked(subject, MESSAGE, mark));
            stream.send(Arrays.copyOf(block, 2));
            stream.send(Arrays.copyOfRange(block, 2, block.length));
        }
        expectNext(subject, mark);
    }

    private static void expectNext(Subject subject, long mark)
            throws IOException, ProtocolViolationException, InterruptedException {
        List<Delivery> before = subject.awaitDelivery(mark);
        if (!before.isEmpty()) {
            throw new ProtocolViolationException("unexpected messages delivered: " + before);
        }
    }
}
