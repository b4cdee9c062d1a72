package dev.rafthttp.zstd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.github.luben.zstd.ZstdInputStream;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.Checksums;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.Encoding;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.fixture.MessageValues;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MsgAppV2Decoder;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.spi.Compression.Compressor;
import dev.rafthttp.spi.Compression.Decompressor;
import dev.rafthttp.testkit.KubernetesCorpus;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests zstd-compressed streams over real sockets. */
class CompressedStreamsIT {
    private static final List<Lane> LANES = List.of(Lane.MSGAPP, Lane.MESSAGE);

    private final ZstdCompression zstd = new ZstdCompression();
    private final List<TestMember> members = new ArrayList<>();
    private final Random random = new Random(1);

    @AfterEach
    void closeAndVerifyNativeMemoryIsFreed() {
        members.forEach(TestMember::close);
        awaitNativeBytes(0);
    }

    @Test
    void shouldCompressOnlyWhenBothMembersEnableCompression() throws Exception {
        TestMember one = compressing(1);
        TestMember before = start(2, builder -> builder);
        one.connect(before);
        exchange(one, before);
        assertThat(encodings(one, before))
                .extracting(
                        Encoding::checksums,
                        Encoding::compression,
                        Encoding::bytesBefore,
                        Encoding::bytesAfter,
                        Encoding::checksumMismatches)
                .containsOnly(tuple(true, Optional.empty(), 0L, 0L, 0L));

        before.close();
        one.transport().removePeer(before.id());
        TestMember after = compressing(2);
        one.connect(after);
        exchange(one, after);

        assertThat(encodings(one, after)).allSatisfy(encoding -> {
            assertThat(encoding.compression()).contains("zstd");
            assertThat(encoding.bytesAfter()).isPositive().isLessThan(encoding.bytesBefore());
        });
    }

    @Test
    void shouldCompressInBatchMode() throws Exception {
        TestMember one = compressing(1);
        ServletContextHandler context = new ServletContextHandler();
        TestMember two = TestMember.unstarted(new MemberId(2));
        two.start(two.builder().compression(zstd).listen("127.0.0.1", 0), transport -> transport.mountOn(context));
        members.add(two);
        Server frontend = new Server(new InetSocketAddress("127.0.0.1", 0));
        frontend.setHandler(new Handler.Wrapper(context) {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                if (!request.getHeaders().contains("Transfer-Encoding")) {
                    return super.handle(request, response, callback);
                }
                Response.writeError(request, response, callback, 411);
                return true;
            }
        });
        frontend.start();
        try {
            two.transport().addPeer(one.id(), List.of(one.url()));
            one.transport()
                    .addPeer(
                            two.id(),
                            List.of(URI.create(
                                    "http://127.0.0.1:" + frontend.getURI().getPort())));
            one.awaitStreamsTo(two);

            send(one, two);

            assertThat(LANES).map(lane -> one.lane(two, lane)).allSatisfy(lane -> {
                assertThat(lane.batched()).isTrue();
                assertThat(lane.encoding().checksums()).isTrue();
                assertThat(lane.encoding().bytesAfter())
                        .isPositive()
                        .isLessThan(lane.encoding().bytesBefore());
            });
        } finally {
            two.close();
            frontend.stop();
        }
    }

    @ParameterizedTest
    @CsvSource({"AUTO, false", "ON, true"})
    void shouldUseChecksumsOverTlsOnlyWhenForced(
            Checksums firstMemberChecksums, boolean expected, @TempDir Path directory) throws Exception {
        TestCa ca = new TestCa("ca");
        TestMember one = start(
                1,
                builder -> builder.compression(zstd)
                        .tls(ca.mutual(directory, "one", "127.0.0.1"))
                        .checksums(firstMemberChecksums));
        TestMember two = start(2, builder -> builder.compression(zstd).tls(ca.mutual(directory, "two", "127.0.0.1")));
        one.connect(two);

        exchange(one, two);

        // Check all four streams: the first member writes two of them and reads the other two.
        assertThat(encodings(one, two)).map(Encoding::checksums).containsOnly(expected);
    }

    @ParameterizedTest
    @CsvSource({"20, 536870912, decompresses to more than the limit", "21, 1024, too much memory"})
    void shouldCloseOnlyOffendingStreamWhenDecompressionExceedsLimits(int windowLog, int bytes, String expectedError)
            throws Exception {
        TestMember victim = compressing(1);
        TestMember honest = compressing(2);
        Hostile hostile = new Hostile(windowLog, bytes);
        TestMember attacker = start(3, builder -> builder.compression(hostile));
        victim.connect(honest);
        victim.connect(attacker);

        try (LogLines log = LogLines.named("dev.rafthttp")) {
            attacker.transport().send(message(attacker, victim, MessageType.MsgApp, 1, text(Hostile.TRIGGER_BYTES)));

            await().untilAsserted(() -> assertThat(log.warnings())
                    .anyMatch(line ->
                            line.contains("msgapp stream from peer " + attacker.id()) && line.contains(expectedError)));
            exchange(victim, honest);
            deliver(attacker, victim, message(attacker, victim, MessageType.MsgProp, 1, text(10)));
            assertThat(log.texts())
                    .filteredOn(line -> line.contains("closed the") && !line.contains("has been removed"))
                    .hasSize(1);
        }
    }

    @Test
    void shouldAddAtMostOnePercentOverheadForRandomData() throws Exception {
        TestMember one = compressing(1);
        TestMember two = compressing(2);
        one.connect(two);

        for (int index = 0; index < 500; index++) {
            deliver(one, two, message(one, two, MessageType.MsgApp, index, noise(4 << 10)));
        }

        assertThat(ratio(one.lane(two, Lane.MSGAPP).encoding())).isGreaterThan(1 / 1.01);
    }

    @Test
    void shouldCompressKubernetesTrafficAtLeastEightfold() throws Exception {
        TestMember leader = compressing(KubernetesCorpus.LEADER);
        TestMember follower = compressing(KubernetesCorpus.FOLLOWER);
        leader.connect(follower);

        for (Message message : corpus(4 << 20)) {
            deliver(leader, follower, message);
        }

        assertThat(ratio(leader.lane(follower, Lane.MSGAPP).encoding())).isGreaterThan(8);
    }

    @Test
    void shouldNotLeakNativeMemoryWhenStreamsReopen() throws Exception {
        TestMember one = compressing(1);
        TestMember two = compressing(2);
        one.connect(two);
        long connectedNativeBytes = zstd.nativeBytes();
        assertThat(connectedNativeBytes).isBetween(1L, 4 * (4L << 20));

        for (int opened = 0; opened < 1_000; opened += 4) {
            one.transport().removePeer(two.id());
            two.transport().removePeer(one.id());
            awaitNativeBytes(0);
            one.connect(two);
            deliver(one, two, message(one, two, MessageType.MsgApp, opened, text(20_000)));
            awaitNativeBytes(connectedNativeBytes);
        }
    }

    private void awaitNativeBytes(long expected) {
        await().pollInterval(Duration.ofMillis(2))
                .untilAsserted(() -> assertThat(zstd.nativeBytes()).isEqualTo(expected));
    }

    private TestMember compressing(long id) {
        return start(id, builder -> builder.compression(zstd));
    }

    private TestMember start(long id, UnaryOperator<JettyRaftTransport.Builder> configured) {
        TestMember member = new TestMember(id, configured);
        members.add(member);
        return member;
    }

    private void exchange(TestMember one, TestMember other) throws InterruptedException {
        send(one, other);
        send(other, one);
    }

    /**
     * Sends small and large entries on both lanes. One entry wraps a read-only direct buffer, which protobuf does not
     * copy.
     */
    private void send(TestMember from, TestMember to) throws InterruptedException {
        ByteString direct = UnsafeByteOperations.unsafeWrap(
                ByteBuffer.allocateDirect(200_000).asReadOnlyBuffer());
        for (MessageType type : List.of(MessageType.MsgApp, MessageType.MsgProp)) {
            int index = 0;
            for (ByteString data : List.of(text(10), text(20_000), direct, text(1 << 20), noise(300_000), text(10))) {
                deliver(from, to, message(from, to, type, index++, data));
            }
        }
    }

    /** Creates a message with one entry. A MsgApp uses the msgapp lane, and a MsgProp the message lane. */
    private static Message message(TestMember from, TestMember to, MessageType type, long index, ByteString data) {
        return TestMember.message(type, from.id().value(), to.id().value(), index).toBuilder()
                .setLogTerm(1)
                .setCommit(index)
                .addEntries(Entry.newBuilder().setTerm(1).setIndex(index + 1).setData(data))
                .build();
    }

    /** Waits for each delivery, which prevents consecutive messages from being batched into one write. */
    private static void deliver(TestMember from, TestMember to, Message message) throws InterruptedException {
        from.transport().send(message);
        Envelope arrived = to.received.poll(1, TimeUnit.MINUTES);
        assertThat(arrived != null && MessageValues.areEqual(message, arrived.message()))
                .as("%s %d delivered unchanged", message.getType(), message.getIndex())
                .isTrue();
    }

    private static List<Encoding> encodings(TestMember one, TestMember other) {
        return LANES.stream()
                .flatMap(lane -> Stream.of(one.lane(other, lane), other.lane(one, lane)))
                .map(LaneStatus::encoding)
                .toList();
    }

    private static double ratio(Encoding encoding) {
        return (double) encoding.bytesBefore() / encoding.bytesAfter();
    }

    private static ByteString text(int bytes) {
        return ByteString.copyFromUtf8("0123456789".repeat(bytes / 10));
    }

    private ByteString noise(int bytes) {
        byte[] data = new byte[bytes];
        random.nextBytes(data);
        return ByteString.copyFrom(data);
    }

    private static List<Message> corpus(int bytes) throws IOException {
        List<Message> messages = new ArrayList<>();
        FrameDecoder.FrameSink collector = new FrameDecoder.FrameSink() {
            @Override
            public boolean message(Message message, int encodedBytes) {
                return messages.add(message);
            }

            @Override
            public void linkHeartbeat() {}
        };
        try (InputStream stream = new ZstdInputStream(KubernetesCorpus.openCompressed());
                FrameDecoder decoder =
                        new MsgAppV2Decoder(KubernetesCorpus.FOLLOWER, KubernetesCorpus.LEADER, FrameLimits.DEFAULT)) {
            decoder.decode(ByteBuffer.wrap(stream.readNBytes(bytes)), collector);
        }
        return messages;
    }

    /**
     * A {@code Compression} that compresses small inputs normally, but replaces a large input with a zstd frame that
     * expands to {@code bytes} zeros.
     */
    private record Hostile(int windowLog, int bytes) implements Compression {
        static final int TRIGGER_BYTES = 20_000;
        private static final int BLOCK_BYTES = 128 << 10;
        private static final ZstdCompression HONEST = new ZstdCompression();

        @Override
        public String name() {
            return HONEST.name();
        }

        @Override
        public Compressor newCompressor() {
            Compressor honest = HONEST.newCompressor();
            return new Compressor() {
                @Override
                public void compress(ByteBuffer input, ByteBuffer output, boolean isLast) throws IOException {
                    if (input.remaining() < TRIGGER_BYTES) {
                        honest.compress(input, output, true);
                        return;
                    }
                    input.position(input.limit());
                    output.putInt(0x28B52FFD).put((byte) 0).put((byte) ((windowLog - 10) << 3));
                    for (int left = bytes; left > 0; left -= BLOCK_BYTES) {
                        // Write a run-length encoded (RLE) block of zeros.
                        output.putInt(Integer.reverseBytes(Math.min(left, BLOCK_BYTES) << 3 | 1 << 1));
                    }
                }

                @Override
                public void close() {
                    honest.close();
                }
            };
        }

        @Override
        public Decompressor newDecompressor() {
            return HONEST.newDecompressor();
        }
    }
}
