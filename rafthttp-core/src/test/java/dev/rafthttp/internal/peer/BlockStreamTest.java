package dev.rafthttp.internal.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.CountedDeflate;
import dev.rafthttp.fixture.ScriptedInbound;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.fixture.TestStatuses;
import dev.rafthttp.internal.peer.receive.BatchReceiver;
import dev.rafthttp.internal.peer.receive.InboundStream;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests streams that use checksums and compression. The peer's output is fed back to it as input. */
class BlockStreamTest {
    private static final Message SMALL = TestMessages.fromPeer(TestMessages.proposal(1, 1_000));
    private static final Message LARGE = TestMessages.fromPeer(TestMessages.proposal(2, 20_000));
    private static final Throwable LOST = new IOException("lost");

    private final CountedDeflate deflate = new CountedDeflate();
    private final Extensions extensions =
            new Extensions(true, false, false, false, Optional.of("crc32c"), Optional.of(deflate));
    private final PeerHarness harness = new PeerHarness();
    private final ScriptedSink sink = new ScriptedSink();

    @AfterEach
    void assertNoLeakAfterClose() {
        harness.peer.close();
        harness.settle();
        assertThat(deflate.nativeBytes()).isZero();
    }

    @Test
    void shouldCompressOnCallerThreadOnlyWhenChunkIsSmall() {
        attach(sink);
        harness.send(SMALL);
        assertThat(sink.writes()).hasSize(1);
        harness.settle();
        harness.rest();

        harness.send(LARGE);
        assertThat(sink.writes()).hasSize(1);
        harness.settle();
        assertThat(sink.writes()).hasSize(2);

        long frameBytes = 2L * Long.BYTES + SMALL.getSerializedSize() + LARGE.getSerializedSize();
        assertThat(harness.status(Lane.MESSAGE).encoding())
                .isEqualTo(TestStatuses.lane(lane -> {
                            lane.checksums = true;
                            lane.compression = Optional.of("deflate");
                            lane.bytesBefore = frameBytes;
                            lane.bytesAfter = sink.bytes().length;
                        })
                        .encoding());
    }

    @Test
    void shouldNotWriteWhenStreamClosesBeforeCompressionRuns() {
        OutboundStream stream = attach(sink);
        harness.send(LARGE);

        stream.close(LOST);
        harness.settle();

        assertThat(sink.writes()).isEmpty();
        assertThat(deflate.nativeBytes()).isZero();
    }

    @Test
    void shouldFreeCompressorWhenStreamEnds() {
        attach(new ScriptedSink());
        OutboundStream finished = attach(sink);
        assertThat(deflate.nativeBytes()).as("after replacement").isOne();

        finished.finish();
        finished.responseEnded(LOST);
        harness.settle();
        assertThat(sink.ends()).isOne();
        assertThat(deflate.nativeBytes()).as("after finish").isZero();

        attach(new ScriptedSink().failAtOnce());
        harness.send(SMALL);
        harness.settle();
        assertThat(deflate.nativeBytes()).as("after a failed write").isZero();

        harness.peer.close();
        attach(new ScriptedSink());
    }

    @Test
    void shouldFreeDecompressorWhenStreamEnds() {
        harness.peer.start();
        accept(new ScriptedInbound());
        StreamReceiver closed = accept(new ScriptedInbound());
        assertThat(deflate.nativeBytes()).as("after replacement").isOne();

        closed.close(LOST);
        assertThat(deflate.nativeBytes()).as("after close").isZero();

        harness.peer
                .streams()
                .acceptBatches(StreamType.MESSAGE, PeerParts.attachment(harness.peer), "id", null, extensions);
        harness.pass(2_000);
        assertThat(deflate.nativeBytes()).as("after the idle timeout").isZero();

        accept(new ScriptedInbound());
    }

    @Test
    void shouldResumeReaderAfterYield() {
        ByteBuffer in = ByteBuffer.wrap(written(LARGE));
        AtomicInteger resumed = new AtomicInteger();
        StreamReceiver receiver = accept(new InboundStream() {
            @Override
            public void close(Throwable cause) {}

            @Override
            public void resume() {
                resumed.incrementAndGet();
            }
        });
        receiver.begin();
        resumed.set(0);

        assertThat(receiver.receive(in)).isFalse();
        assertThat(resumed).hasValue(1);
        assertThat(receiver.delivered()).isZero();
        assertThat(receiver.receive(in)).isTrue();
        assertThat(receiver.delivered()).isOne();
    }

    @Test
    void shouldDeliverWholeBatchBeforeResponding() {
        ByteBuffer body = ByteBuffer.wrap(written(LARGE, SMALL, LARGE));
        List<Object> responses = new ArrayList<>();

        harness.peer
                .streams()
                .acceptBatches(StreamType.MESSAGE, PeerParts.attachment(harness.peer), "id", null, extensions)
                .receive(new Batch(0, Batch.Position.MIDDLE, body), new BatchReceiver.Responder() {
                    @Override
                    public void respond(Batch.Response response) {
                        responses.add(response);
                    }

                    @Override
                    public void reject(RejectionReason reason, String why) {
                        responses.add(why);
                    }
                });
        harness.settle();

        assertThat(responses).containsExactly(new Batch.Response(new Acknowledgement(3, 0, 0), true));
    }

    private OutboundStream attach(ScriptedSink to) {
        OutboundStream stream = harness.peer.streams().attach(StreamType.MESSAGE, to, extensions, null);
        harness.settle();
        harness.rest();
        return stream;
    }

    private StreamReceiver accept(InboundStream stream) {
        return harness.peer
                .streams()
                .accept(
                        StreamType.MESSAGE,
                        PeerParts.attachment(harness.peer),
                        stream,
                        PeerHarness.MAX_SILENCE,
                        null,
                        extensions);
    }

    private byte[] written(Message... messages) {
        attach(sink);
        for (Message message : messages) {
            harness.send(message);
            harness.settle();
        }
        return sink.bytes();
    }
}
