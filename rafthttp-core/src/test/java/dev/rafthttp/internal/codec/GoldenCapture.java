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

/** Bytes captured from etcd, together with a JSON description of the encoded messages. */
final class GoldenCapture {
    private final String name;
    private final byte[] bytes;
    private final JsonObject json;

    private GoldenCapture(String name, byte[] bytes, JsonObject json) {
        this.name = name;
        this.bytes = bytes;
        this.json = json;
    }

    /** Returns the stream captures from etcd 3.4. */
    static Stream<GoldenCapture> streams() {
        return GoldenStream.names(GoldenStream.DIRECTORIES.get(0)).map(GoldenCapture::load);
    }

    /** Returns the stream captures from all etcd versions. */
    static Stream<GoldenCapture> streamsOfAllVersions() {
        return ofAllVersions(GoldenStream::names);
    }

    /** Returns the captures of {@code POST /raft}. */
    static Stream<GoldenCapture> posts() {
        return ofAllVersions(directory -> Stream.of(directory + "/raft"));
    }

    /** Returns the captures of {@code POST /raft/snapshot}. */
    static Stream<GoldenCapture> snapshots() {
        return ofAllVersions(directory -> Stream.of(directory + "/raft-snapshot"));
    }

    private static Stream<GoldenCapture> ofAllVersions(Function<String, Stream<String>> names) {
        return GoldenStream.DIRECTORIES.stream().flatMap(names).map(GoldenCapture::load);
    }

    /**
     * Returns the stream captures that are smaller than 4 KiB, for tests whose running time is quadratic in the size.
     */
    static Stream<GoldenCapture> shortStreams() {
        return streams().filter(capture -> capture.bytes.length < 4096);
    }

    /** Loads a capture, given as {@code directory/name}. */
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

    /** Returns an encoder configured like the capture's sender. */
    FrameEncoder newEncoder() {
        return isMsgAppV2()
                ? new MsgAppV2Encoder(id("local"), id("remote"), FrameLimits.DEFAULT)
                : new MessageEncoder();
    }

    /** Returns a decoder configured like the capture's receiver. */
    FrameDecoder newDecoder() {
        return isMsgAppV2()
                ? new MsgAppV2Decoder(id("remote"), id("local"), FrameLimits.DEFAULT)
                : new MessageDecoder(FrameLimits.DEFAULT);
    }

    /** Returns the end offset of each frame, computed independently of the decoder under test. */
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

    JsonObject json() {
        return json;
    }

    /** Returns the messages of a stream capture in {@link GoldenJson} format. */
    JsonArray messages() {
        JsonArray messages = new JsonArray();
        json.getAsJsonArray("messages").forEach(each -> messages.add(GoldenJson.completed(each.getAsJsonObject())));
        return messages;
    }

    /** Returns the message of a post capture in {@link GoldenJson} format. */
    JsonObject message() {
        return GoldenJson.completed(json.getAsJsonObject("message"));
    }

    /**
     * Returns whether the captured link heartbeats are identical to the ones that our encoder writes. They differ for
     * etcd versions after 3.4, which write fewer fields.
     */
    boolean hasOurLinkHeartbeats() {
        return name.startsWith(GoldenStream.DIRECTORIES.get(0) + "/");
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
