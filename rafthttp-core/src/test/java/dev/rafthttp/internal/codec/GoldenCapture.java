package dev.rafthttp.internal.codec;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.rafthttp.fixture.GoldenStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** One file of bytes that etcd wrote, and the JSON of what etcd was given to write; for the tests of the codecs. */
final class GoldenCapture {
    private final String name;
    private final byte[] bytes;
    private final JsonObject json;

    private GoldenCapture(String name, byte[] bytes, JsonObject json) {
        this.name = name;
        this.bytes = bytes;
        this.json = json;
    }

    /** The captures of streams that etcd 3.4 wrote. */
    static Stream<GoldenCapture> streams() {
        return GoldenStream.names(GoldenStream.FOLDERS.get(0)).map(GoldenCapture::load);
    }

    /** The captures of streams that each version of etcd wrote. */
    static Stream<GoldenCapture> streamsOfAllVersions() {
        return ofAllVersions(GoldenStream::names);
    }

    /** The captures of {@code POST /raft}. */
    static Stream<GoldenCapture> posts() {
        return ofAllVersions(folder -> Stream.of(folder + "/raft"));
    }

    /** The captures of {@code POST /raft/snapshot}. */
    static Stream<GoldenCapture> snapshots() {
        return ofAllVersions(folder -> Stream.of(folder + "/raft-snapshot"));
    }

    private static Stream<GoldenCapture> ofAllVersions(Function<String, Stream<String>> names) {
        return GoldenStream.FOLDERS.stream().flatMap(names).map(GoldenCapture::load);
    }

    /** The smaller {@link #streams}, for tests whose work grows with the square of the size. */
    static Stream<GoldenCapture> shortStreams() {
        return streams().filter(capture -> capture.bytes.length < 4096);
    }

    /** @param name {@code folder/name} */
    static GoldenCapture load(String name) {
        String text = new String(GoldenStream.read(name + ".json"), StandardCharsets.UTF_8);
        return new GoldenCapture(
                name,
                GoldenStream.read(name + ".bin"),
                JsonParser.parseString(text).getAsJsonObject());
    }

    private boolean isMsgAppV2() {
        return json.get("stream").getAsString().equals("msgapp");
    }

    private long id(String end) {
        return Long.parseUnsignedLong(json.get(end).getAsString());
    }

    /** As the member that wrote the capture had it. */
    FrameEncoder newEncoder() {
        return isMsgAppV2()
                ? new MsgAppV2Encoder(id("local"), id("remote"), FrameLimits.DEFAULT)
                : new MessageEncoder();
    }

    /** As the member that read the capture had it. */
    FrameDecoder newDecoder() {
        return isMsgAppV2()
                ? new MsgAppV2Decoder(id("remote"), id("local"), FrameLimits.DEFAULT)
                : new MessageDecoder(FrameLimits.DEFAULT);
    }

    /** The end of each frame, found without the decoder under test. */
    List<Integer> frameEnds() {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        List<Integer> ends = new ArrayList<>();
        while (in.hasRemaining()) {
            int type = isMsgAppV2() ? in.get() : MsgAppV2Frame.MSG_APP;
            if (type == MsgAppV2Frame.MSG_APP) {
                skipBody(in);
            } else if (type == MsgAppV2Frame.APP_ENTRIES) {
                for (long left = in.getLong(); left > 0; left--) {
                    skipBody(in);
                }
                in.getLong();
            }
            ends.add(in.position());
        }
        return ends;
    }

    private static void skipBody(ByteBuffer in) {
        int length = Math.toIntExact(in.getLong());
        in.position(in.position() + length);
    }

    String name() {
        return name;
    }

    /** The whole description. */
    JsonObject json() {
        return json;
    }

    /** What etcd was given to write on a stream, in the form of {@link GoldenJson}. */
    JsonArray messages() {
        JsonArray messages = new JsonArray();
        json.getAsJsonArray("messages").forEach(each -> messages.add(GoldenJson.completed(each.getAsJsonObject())));
        return messages;
    }

    /** What etcd was given to post, in the same form. */
    JsonObject message() {
        return GoldenJson.completed(json.getAsJsonObject("message"));
    }

    /** Whether our link heartbeats are those of this version; later versions write fewer fields. */
    boolean hasOurLinkHeartbeats() {
        return name.startsWith(GoldenStream.FOLDERS.get(0) + "/");
    }

    byte[] bytes() {
        return bytes;
    }

    ByteString byteString() {
        return ByteString.copyFrom(bytes);
    }

    @Override
    public String toString() {
        return name;
    }
}
