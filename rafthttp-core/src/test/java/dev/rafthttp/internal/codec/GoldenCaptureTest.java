package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.internal.codec.RecordingSink.Frame;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies the codecs against bytes captured from etcd. */
class GoldenCaptureTest {

    @ParameterizedTest
    @MethodSource("dev.rafthttp.internal.codec.GoldenCapture#streamsOfAllVersions")
    void shouldDecodeCapturedMessages(GoldenCapture capture) {
        RecordingSink sink = decode(capture);

        assertThat(GoldenJson.of(sink.messages())).isEqualTo(capture.messages());
    }

    @ParameterizedTest
    @MethodSource("dev.rafthttp.internal.codec.GoldenCapture#streamsOfAllVersions")
    void shouldReencodeToIdenticalBytes(GoldenCapture capture) {
        FrameEncoder encoder = capture.newEncoder();
        List<Integer> ends = capture.frameEnds();
        int start = 0;

        for (Frame frame : decode(capture).frames()) {
            FrameBuffer buffer = new FrameBuffer();
            if (frame.isLinkHeartbeat()) {
                encoder.encodeLinkHeartbeat(buffer);
            } else {
                encoder.encode(frame.message(), buffer);
            }
            int end = ends.remove(0);
            if (!frame.isLinkHeartbeat() || capture.hasOurLinkHeartbeats()) {
                assertThat(Wire.drain(buffer))
                        .as("frame at offset %d", start)
                        .isEqualTo(capture.byteString().substring(start, end));
            }
            start = end;
        }
        assertThat(start).isEqualTo(capture.bytes().length);
    }

    @ParameterizedTest
    @MethodSource("dev.rafthttp.internal.codec.GoldenCapture#streamsOfAllVersions")
    void shouldReportEncodedFrameSize(GoldenCapture capture) {
        List<Frame> frames = decode(capture).frames();

        List<Integer> ends = capture.frameEnds();
        assertThat(frames).hasSameSizeAs(ends);
        int start = 0;
        for (int i = 0; i < ends.size(); i++) {
            if (!frames.get(i).isLinkHeartbeat()) {
                assertThat(frames.get(i).bytes()).isEqualTo(ends.get(i) - start);
            }
            start = ends.get(i);
        }
    }

    @ParameterizedTest
    @MethodSource("dev.rafthttp.internal.codec.GoldenCapture#streamsOfAllVersions")
    void shouldDecodeCapturedLinkHeartbeats(GoldenCapture capture) {
        boolean has = capture.name().endsWith("link-heartbeats");

        assertThat(decode(capture).linkHeartbeats() > 0).isEqualTo(has);
    }

    @ParameterizedTest
    @MethodSource("dev.rafthttp.internal.codec.GoldenCapture#posts")
    void shouldRoundTripPipelinePost(GoldenCapture capture) throws InvalidProtocolBufferException {
        Message message = Message.parseFrom(capture.bytes());

        assertThat(GoldenJson.of(message)).isEqualTo(capture.message());
        assertThat(message.toByteString()).isEqualTo(capture.byteString());
    }

    @ParameterizedTest
    @MethodSource("dev.rafthttp.internal.codec.GoldenCapture#snapshots")
    void shouldRoundTripSnapshotPost(GoldenCapture capture) {
        int snapshotDataBytes = capture.json().get("databaseBytes").getAsInt();
        int frameBytes = capture.bytes().length - snapshotDataBytes;
        MessageDecoder decoder = new MessageDecoder(new FrameLimits(64 << 20));
        RecordingSink sink = new RecordingSink();

        decoder.decode(ByteBuffer.wrap(capture.bytes(), 0, frameBytes), sink);

        assertThat(decoder.isAtFrameBoundary()).isTrue();
        assertThat(GoldenJson.of(sink.messages().get(0))).isEqualTo(capture.message());
        ByteString snapshotData = capture.byteString().substring(frameBytes);
        assertThat(GoldenJson.sha256(snapshotData))
                .isEqualTo(capture.json().get("databaseSha256").getAsString());
        FrameBuffer buffer = new FrameBuffer();
        new MessageEncoder().encode(sink.messages().get(0), buffer);
        assertThat(Wire.drain(buffer).concat(snapshotData)).isEqualTo(capture.byteString());
    }

    private static RecordingSink decode(GoldenCapture capture) {
        FrameDecoder decoder = capture.newDecoder();
        RecordingSink sink = new RecordingSink();
        decoder.decode(ByteBuffer.wrap(capture.bytes()), sink);
        assertThat(decoder.isAtFrameBoundary()).isTrue();
        assertThat(decoder.offset()).isEqualTo(capture.bytes().length);
        return sink;
    }
}
