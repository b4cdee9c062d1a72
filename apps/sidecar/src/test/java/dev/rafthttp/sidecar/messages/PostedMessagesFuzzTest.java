package dev.rafthttp.sidecar.messages;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.fixture.NoConnection;
import dev.rafthttp.admin.http.RequestBody;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.fixture.Parts;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import dev.rafthttp.testkit.RandomChunks;
import dev.rafthttp.testkit.Stubs;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes the frame and JSON bodies of {@code POST /v1/messages} without a connection. */
public class PostedMessagesFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 20_000;
    private static final MemberId NODE = MemberId.parse("a");
    private static final MemberId PEER = MemberId.parse("b");
    private static final List<Object> OFFERED = new ArrayList<>();
    private static final Outgoing OUTGOING = outgoing();

    /** The response to a request body, and the messages that were sent while the body was read. */
    private record Outcome(int status, JsonObject responseBody, List<Object> sent) {
        /** Compares outcomes, ignoring the error text, which depends on how much of the body has arrived. */
        boolean matches(Outcome other) {
            return sent.equals(other.sent)
                    && responseBody.get("accepted").equals(other.responseBody.get("accepted"))
                    && responseBody.get("dropped").equals(other.responseBody.get("dropped"))
                    && responseBody.has("error") == other.responseBody.has("error");
        }
    }

    private static final class UnstorableSnapshot implements LargeSnapshot {
        @Override
        public void append(ByteBuffer bytes) {}

        @Override
        public Message parse() throws IOException {
            throw new IOException("no space");
        }

        @Override
        public boolean send(RoutedMessage snapshot) {
            throw new AssertionError();
        }

        @Override
        public void close() {}
    }

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, each -> {
            check(each, PostedFrames::new);
            check(each, PostedJson::new);
        });
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldProduceSameOutcomeRegardlessOfChunkBoundaries(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input, Function<PostedMessages, RequestBody.Sink> format) {
        Outcome whole = post(List.of(input), format);
        Outcome cut = post(RandomChunks.of(input), format);
        if (!whole.matches(cut)) {
            throw new AssertionError("whole: " + whole + "\ncut: " + cut);
        }
        assertThat(whole.responseBody.get("accepted").getAsLong()).isEqualTo(whole.sent.size());
        assertThat(whole.status).isIn(200, 400, 413, 507);
        assertThat(whole.responseBody.has("error")).isEqualTo(whole.status != 200);
    }

    private static Outcome post(List<byte[]> pieces, Function<PostedMessages, RequestBody.Sink> format) {
        OFFERED.clear();
        List<Integer> statuses = new ArrayList<>();
        List<String> responses = new ArrayList<>();
        HttpFields.Mutable headers = HttpFields.build();
        Response response = Stubs.of(Response.class, (method, args) -> {
            switch (method) {
                case "setStatus" -> statuses.add((Integer) args[0]);
                case "getHeaders" -> {
                    return headers;
                }
                case "write" -> {
                    responses.add(
                            StandardCharsets.UTF_8.decode((ByteBuffer) args[1]).toString());
                    ((Callback) args[2]).succeeded();
                }
                default -> throw new AssertionError(method);
            }
            return null;
        });
        int[] ends = {0};
        PostedMessages posted = new PostedMessages(
                OUTGOING, bytes -> new UnstorableSnapshot(), request(), response, Callback.from(() -> ends[0]++));
        RequestBody.Sink sink = format.apply(posted);
        boolean reading = true;
        for (byte[] piece : pieces) {
            reading = reading && (piece.length == 0 || sink.bytes(ByteBuffer.wrap(piece)));
        }
        if (reading) {
            sink.end();
        }
        assertThat(ends[0]).isEqualTo(1);
        assertThat(statuses).hasSize(1);
        return new Outcome(
                statuses.get(0),
                JsonParser.parseString(String.join("", responses)).getAsJsonObject(),
                List.copyOf(OFFERED));
    }

    private static Request request() {
        return Stubs.of(Request.class, (method, args) -> switch (method) {
            case "getHeaders" -> HttpFields.EMPTY;

            case "getConnectionMetaData" -> NoConnection.META_DATA;
            default -> throw new AssertionError(method);
        });
    }

    private static Outgoing outgoing() {
        Peers peers = new Peers(
                Stubs.of(RaftTransport.class, (method, args) -> null),
                NODE,
                ClusterId.parse("cafe"),
                Dialect.PUSH,
                Checksums.AUTO,
                ConcurrentHashMap.newKeySet(),
                List.of(new NodePeer(PEER, List.of(URI.create("http://127.0.0.1:1")), Dialect.PUSH)),
                Path.of("no-such-directory"));
        RaftTransport transport =
                Stubs.of(RaftTransport.class, (method, args) -> !method.equals("enqueue") || OFFERED.add(args[0]));
        NodeEvents events = new NodeEvents(new EventLog(), NODE, new MemberNames(Map.of()));
        return Parts.outgoing(NODE, peers, transport, events);
    }
}
