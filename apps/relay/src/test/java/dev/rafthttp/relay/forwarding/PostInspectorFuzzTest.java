package dev.rafthttp.relay.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.admin.fixture.NoConnection;
import dev.rafthttp.fixture.GoldenStream;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.relay.faults.PostFaults;
import dev.rafthttp.relay.traffic.Traffic;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import dev.rafthttp.testkit.RandomChunks;
import dev.rafthttp.testkit.Stubs;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Components;
import org.eclipse.jetty.server.HttpStream;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Gives any body to what looks at the posts that a relay hands on. */
public class PostInspectorFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 2_000;
    private static final int LIMIT = 8 << 10;

    private static final TransportSettings LIMITS = TransportSettings.DEFAULT.with(builder -> builder.maxPostBytes(LIMIT));
    private static final MemberId PROXIED = new MemberId(GoldenStream.READER);
    private static final MemoryBudget BUDGET = new MemoryBudget(512 << 10);
    private static final PostInspector INSPECTOR = inspector();

    /** Jazzer's entry. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, each -> new Post(each).check());
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldHandOnTheSameBytesOrRefuseWhateverIsPosted(byte[] body) {
        fuzzerTestOneInput(body);
    }

    /** One post, and what became of it. */
    private static final class Post {
        private final byte[] input;
        private final Iterator<byte[]> pieces;
        private final Map<String, Object> attributes = new HashMap<>();
        private final List<Integer> statuses = new ArrayList<>();
        private final List<Runnable> atEnd = new ArrayList<>();
        private int responses;

        Post(byte[] input) {
            this.input = input;
            this.pieces = RandomChunks.of(input).iterator();
        }

        void check() {
            List<ByteString> onward = new ArrayList<>();
            INSPECTOR.collect(
                    Stubs.of(Request.class, this::responseOfRequest),
                    Stubs.of(Response.class, this::responseOfResponse),
                    Callback.from(() -> responses++),
                    true,
                    () -> {},
                    onward::add);

            assertThat(onward.size() + responses).isEqualTo(1);
            assertThat(statuses).hasSize(responses);
            if (onward.isEmpty()) {
                assertThat(statuses.get(0)).isIn(400, 403, 404, 412, 413, 503);
            } else {
                Request collected =
                        new CollectedRequest(Stubs.of(Request.class, this::responseOfRequest), onward.get(0), false);
                assertThat(collected.getLength()).isEqualTo(input.length);
                assertThat(bytes(collected)).isEqualTo(input);
                assertThat(message().getTo()).isEqualTo(PROXIED.value());
            }
            atEnd.forEach(Runnable::run);
            assertThat(BUDGET.bytes()).isZero();
        }

        private static byte[] bytes(Request request) {
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            for (Content.Chunk chunk = request.read(); chunk != null; chunk = chunk.isLast() ? null : request.read()) {
                byte[] bytes = new byte[chunk.remaining()];
                chunk.getByteBuffer().get(bytes);
                all.writeBytes(bytes);
            }
            return all.toByteArray();
        }

        private Message message() {
            try {
                return Message.parseFrom(input);
            } catch (InvalidProtocolBufferException e) {
                throw new AssertionError("the body is no message, and was handed on", e);
            }
        }

        private Object responseOfRequest(String method, Object[] given) {
            return switch (method) {
                case "getHeaders" -> HttpFields.EMPTY;
                case "getLength" -> -1L;
                case "read" ->
                    pieces.hasNext()
                            ? Content.Chunk.from(ByteBuffer.wrap(pieces.next()), !pieces.hasNext())
                            : Content.Chunk.EOF;
                case "setAttribute" -> attributes.put((String) given[0], given[1]);
                case "getAttribute" -> attributes.get((String) given[0]);
                case "removeAttribute" -> attributes.remove((String) given[0]);
                case "addHttpStreamWrapper" -> {
                    HttpStream stream = Stubs.of(HttpStream.class, (ignored, none) -> null);
                    @SuppressWarnings("unchecked")
                    HttpStream wrapped = ((Function<HttpStream, HttpStream>) given[0]).apply(stream);
                    yield atEnd.add(wrapped::succeeded);
                }
                case "getConnectionMetaData" -> NoConnection.META_DATA;
                case "getComponents" -> Stubs.of(Components.class, (ignored, none) -> null);
                default -> throw new AssertionError(method);
            };
        }

        private Object responseOfResponse(String method, Object[] given) {
            switch (method) {
                case "setStatus" -> statuses.add((Integer) given[0]);
                case "getHeaders" -> {
                    return HttpFields.build();
                }
                case "write" -> ((Callback) given[2]).succeeded();
                default -> throw new AssertionError(method);
            }
            return null;
        }
    }

    private static PostInspector inspector() {
        Traffic traffic = new Traffic();
        traffic.know(PROXIED);
        traffic.know(new MemberId(GoldenStream.WRITER));
        return new PostInspector(
                ClusterId.parse("cdf818194e3a8c32"),
                PROXIED,
                new MemberId(0xdead)::equals,
                traffic,
                LIMITS,
                BUDGET,
                PostFaults.NONE);
    }
}
