package dev.rafthttp.cli.trace;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.sidecarclient.protocol.SidecarHttp;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;

/**
 * Where a trace is sent: a sidecar, which gets what its own node has sent, or a node, which gets what was sent to it. Belongs to one thread.
 */
final class ReplayTarget {
    private static final String MESSAGES = "/v1/messages";

    /** The status of a sidecar with 256 peers is a tenth of this. */
    private static final int MAX_STATUS_BYTES = 4 << 20;

    private final SidecarHttp http;
    private final String path;
    private final MemberId member;
    private final boolean isSidecar;

    private ReplayTarget(SidecarHttp http, String path, MemberId member, boolean isSidecar) {
        this.http = http;
        this.path = path;
        this.member = member;
        this.isSidecar = isSidecar;
    }

    /** Asks a sidecar which member it belongs to. */
    static ReplayTarget sidecar(SidecarHttp http) throws IOException, InterruptedException {
        try (InputStream status = http.get("/v1/status", Map.of())) {
            String json = new String(status.readNBytes(MAX_STATUS_BYTES), StandardCharsets.UTF_8);
            String member = Optional.ofNullable(object(json).get("member"))
                    .orElseThrow(() -> new IOException("its status names no member: expected a sidecar"))
                    .getAsString();
            return new ReplayTarget(http, MESSAGES, MemberId.parse(member), true);
        }
    }

    /** A node to which its sidecar would post. */
    static ReplayTarget node(SidecarHttp http, String path, MemberId member) {
        return new ReplayTarget(http, path, member, false);
    }

    private static JsonObject object(String json) throws IOException {
        try {
            return JsonParser.parseString(json).getAsJsonObject();
        } catch (JsonParseException | IllegalStateException e) {
            throw new IOException("it responded with " + json + ": expected a JSON object", e);
        }
    }

    /** Whether a message is for this target. */
    boolean wants(Routed routed) {
        return member.value() == (isSidecar ? routed.from() : routed.to());
    }

    /** A message that is for this target, with the member at the other end, which only the frame of a group has. */
    Envelope envelope(Routed routed) {
        MemberId peer = routed.isInGroup() ? new MemberId(isSidecar ? routed.to() : routed.from()) : member;
        return new Envelope(peer, routed.group(), routed.message());
    }

    /**
     * Posts messages.
     *
     * @param frames as between a node and its sidecar
     * @return how many of them a sidecar has dropped
     * @throws IOException if they are refused
     */
    long post(byte[] frames) throws IOException, InterruptedException {
        String response = http.post(path, "application/octet-stream", frames);
        return isSidecar ? object(response).get("dropped").getAsLong() : 0;
    }

    @Override
    public String toString() {
        return (isSidecar ? "the sidecar of " : "the node of ") + member + " at " + http;
    }
}
