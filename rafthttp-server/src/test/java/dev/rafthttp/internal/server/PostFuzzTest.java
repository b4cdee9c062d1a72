package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.GoldenStream;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.relay.StreamCoupler;
import dev.rafthttp.internal.server.connector.ClientTrust;
import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import dev.rafthttp.testkit.RandomChunks;
import dev.rafthttp.testkit.Stubs;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.eclipse.jetty.ee11.servlet.ServletChannel;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/**
 * Gives any headers and any body to {@code POST /raft}, without a connection: to all that {@link PipelineServlet} calls. An input is
 * lines of headers, an empty line, and the body.
 */
public class PostFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 2_000;
    private static final int LIMIT = 8 << 10;
    private static final MemberId MEMBER = new MemberId(GoldenStream.READER);
    private static final MemberId PEER = new MemberId(GoldenStream.WRITER);
    private static final MemberId REMOVED = new MemberId(0xdead);

    private static final Quota BUDGET = new Quota(MemoryBudget.unlimited(), "posts", 256 << 10);
    private static final List<Message> PROCESSED = new ArrayList<>();
    private static final PeerEnvironment ENVIRONMENT = environment();
    private static final Peer KNOWN = new Peer(
            ENVIRONMENT,
            PEER,
            List.of(URI.create("http://127.0.0.1:1")),
            Dialect.PUSH,
            false,
            (base, message, outcome) -> outcome.failed(new IOException("nothing is posted")));
    private static final ClusterGuard GUARD =
            new ClusterGuard(ENVIRONMENT, registry(), ClientTrust.of(ENVIRONMENT.config(), Optional.empty()));
    private static final ServletChannel CHANNEL = channel();

    /** Jazzer's entry. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, each -> new Post(each).check());
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldDeliverAndRespondOnceOrRefuseWhateverIsPosted(byte[] input) {
        fuzzerTestOneInput(input);
    }

    /** One post, and what became of it. */
    private static final class Post {
        private final Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        private final byte[] body;
        private final List<Integer> statuses = new ArrayList<>();
        private int completions;

        Post(byte[] input) {
            String text = new String(input, StandardCharsets.ISO_8859_1);
            int end = text.indexOf("\n\n");
            if (end > 0) {
                text.substring(0, end).lines().forEach(line -> {
                    int colon = line.indexOf(':');
                    headers.put(
                            line.substring(0, Math.max(0, colon)),
                            line.substring(colon + 1).strip());
                });
            }
            body = Arrays.copyOfRange(input, end < 0 ? 0 : end + 2, input.length);
        }

        void check() {
            PROCESSED.clear();
            checkHeadersOfStream();
            HttpServletRequest request = Stubs.of(HttpServletRequest.class, this::responseOfRequest);
            try {
                GUARD.checkCluster(request);
                Optional<Peer> sender = GUARD.postSender(request);
                ClusterGuard.checkNotEncoded(request);
                post(sender);
            } catch (RejectedException refused) {
                assertThat(refused.body()).doesNotContain("\n");
                assertThat(PROCESSED).isEmpty();
                return;
            }
            assertThat(statuses).hasSize(1);
            assertThat(completions).isEqualTo(1);
            assertThat(BUDGET.usedBytes()).isZero();
            if (statuses.get(0) == HttpServletResponse.SC_NO_CONTENT) {
                assertThat(PROCESSED).containsExactly(message());
            } else {
                assertThat(statuses.get(0)).isIn(400, 403, 404, 412, 413, 503);
                assertThat(PROCESSED).isEmpty();
            }
        }

        private void checkHeadersOfStream() {
            HttpServletRequest request = Stubs.of(HttpServletRequest.class, this::responseOfRequest);
            try {
                assertThat(GUARD.streamSender(headers.get("X-Server-From"), Dialect.PUSH, request))
                        .isSameAs(KNOWN);
            } catch (RejectedException refused) {
                assertThat(refused.body()).doesNotContain("\n");
            }
        }

        private void post(Optional<Peer> sender) {
            MessagePost post = new MessagePost(
                    ENVIRONMENT,
                    GUARD,
                    sender,
                    Stubs.of(AsyncContext.class, this::responseOfExchange),
                    CHANNEL.getConnectionMetaData(),
                    BUDGET.open(),
                    body.length);
            try {
                for (byte[] piece : RandomChunks.of(body)) {
                    if (piece.length > 0) {
                        post.bytes(ByteBuffer.wrap(piece));
                    }
                }
                post.end();
            } catch (IOException e) {
                throw new AssertionError("nothing here fails to be written", e);
            }
        }

        private Message message() {
            try {
                return Message.parseFrom(body);
            } catch (InvalidProtocolBufferException e) {
                throw new AssertionError("the body is no message, and was taken", e);
            }
        }

        private Object responseOfExchange(String method, Object[] given) {
            return switch (method) {
                case "getRequest" -> Stubs.of(HttpServletRequest.class, this::responseOfRequest);
                case "getResponse" -> Stubs.of(HttpServletResponse.class, this::responseOfResponse);
                case "complete" -> {
                    completions++;
                    yield null;
                }
                default -> throw new AssertionError(method);
            };
        }

        private Object responseOfRequest(String method, Object[] given) {
            return switch (method) {
                case "getHeader" -> headers.get((String) given[0]);
                case "getHeaders" -> {
                    String value = headers.get((String) given[0]);
                    yield Collections.enumeration(value == null ? List.of() : List.of(value));
                }
                case "getAttribute" -> CHANNEL;
                case "getMethod" -> "POST";
                case "getRequestURI" -> "/raft";
                case "getRemoteAddr" -> "127.0.0.1";
                case "getRemotePort" -> 1;
                default -> throw new AssertionError(method);
            };
        }

        private Object responseOfResponse(String method, Object[] given) {
            switch (method) {
                case "setStatus" -> statuses.add((Integer) given[0]);
                case "setContentType", "setHeader" -> {
                    // Its status is what counts.
                }
                default -> throw new AssertionError(method);
            }
            return null;
        }
    }

    private static PeerEnvironment environment() {
        return new PeerEnvironment(
                TestConfig.of(MEMBER, ClusterId.parse("cdf818194e3a8c32"))
                        .maxMessageBytes(LIMIT)
                        .build(),
                Stubs.of(RaftCallback.class, (method, given) -> switch (method) {
                    case "process" -> {
                        PROCESSED.add(((Envelope) given[0]).message());
                        yield RaftCallback.ACCEPTED;
                    }
                    case "isIdRemoved" -> given[0].equals(REMOVED);
                    default -> throw new AssertionError(method);
                }),
                Stubs.of(
                        Scheduler.class,
                        (method, given) -> method.equals("nanoTime") ? (Object) 0L : (Scheduler.Cancellable) () -> {}),
                Runnable::run,
                new Random(1),
                List.of(),
                StreamCoupler.NONE);
    }

    private static PeerRegistry registry() {
        return Stubs.of(PeerRegistry.class, (method, given) -> switch (method) {
            case "find" -> Optional.of(KNOWN).filter(peer -> peer.id().equals(given[0]));
            case "isRunning" -> true;
            case "introduced" -> true;
            case "receiveEpoch" -> 0;
            case "instance" -> new UUID(0, 0);
            default -> throw new AssertionError(method);
        });
    }

    /** What {@link Exchanges} finds beneath a servlet's request: a connection that stays, and writes that succeed at once. */
    private static ServletChannel channel() {
        EndPoint endPoint = Stubs.of(EndPoint.class, (method, given) -> {
            throw new AssertionError("the connection is to stay: " + method);
        });
        Connection connection = Stubs.of(Connection.class, (method, given) -> endPoint);
        ConnectionMetaData metaData = Stubs.of(ConnectionMetaData.class, (method, given) -> switch (method) {
            case "getConnection" -> connection;
            case "getHttpVersion" -> HttpVersion.HTTP_1_1;
            case "getHttpConfiguration" -> new HttpConfiguration();
            default -> null;
        });
        Request request = Stubs.of(Request.class, (method, given) -> switch (method) {
            case "getConnectionMetaData" -> metaData;
            case "getHttpURI" -> HttpURI.from("/raft");
            default -> null;
        });
        Response response = Stubs.of(Response.class, (method, given) -> {
            if (method.equals("write")) {
                ((Callback) given[2]).succeeded();
            }
            return null;
        });
        ServletContextHandler context = new ServletContextHandler();
        return new ServletChannel(context, metaData) {
            private final ServletContextRequest core = new ServletContextRequest(
                    context.newServletContextApi(), this, request, response, "/raft", null, null) {};

            @Override
            public ServletContextRequest getServletContextRequest() {
                return core;
            }
        };
    }
}
