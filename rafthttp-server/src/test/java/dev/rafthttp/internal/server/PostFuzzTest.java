package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.GoldenStream;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.http.ClientTrust;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.RejectedException;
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
 * Fuzzes the {@code POST /raft} logic behind {@link PipelineServlet} without a connection. An input consists of header
 * lines, an empty line and the body.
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
            (base, message, outcome) -> outcome.failed(new IOException("outbound posts are not supported")));
    private static final CertificateGuard CERTIFICATES = new CertificateGuard(
            ENVIRONMENT.config(), registry(), ClientTrust.of(ENVIRONMENT.config(), Optional.empty()));
    private static final ClusterGuard CLUSTER = new ClusterGuard(ENVIRONMENT, registry(), CERTIFICATES);
    private static final Senders SENDERS = new Senders(ENVIRONMENT, registry(), CERTIFICATES);
    private static final Admission ADMISSION = new Admission(ENVIRONMENT, registry(), CERTIFICATES);
    private static final Rejections REJECTIONS = new Rejections(ENVIRONMENT, registry());
    private static final ServletChannel CHANNEL = channel();

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, each -> new Post(each).check());
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldDeliverOrRejectAnyPostExactlyOnce(byte[] input) {
        fuzzerTestOneInput(input);
    }

    /** One post and its outcome. */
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
            HttpServletRequest request = Stubs.of(HttpServletRequest.class, this::stubRequest);
            try {
                CLUSTER.check(request);
                Optional<Peer> sender = SENDERS.ofPost(request);
                Admission.checkNotEncoded(request);
                post(sender);
            } catch (RejectedException rejection) {
                assertThat(rejection.rejection().body()).endsWith("\n").containsOnlyOnce("\n");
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
            HttpServletRequest request = Stubs.of(HttpServletRequest.class, this::stubRequest);
            try {
                assertThat(SENDERS.ofStream(headers.get("X-Server-From"), Dialect.PUSH, request))
                        .isSameAs(KNOWN);
            } catch (RejectedException rejection) {
                assertThat(rejection.rejection().body()).endsWith("\n").containsOnlyOnce("\n");
            }
        }

        private void post(Optional<Peer> sender) {
            MessagePost post = new MessagePost(
                    ENVIRONMENT,
                    ADMISSION,
                    REJECTIONS,
                    new AdmittedPost(ENVIRONMENT.node().attachment(), sender, BUDGET),
                    Stubs.of(AsyncContext.class, this::stubExchange),
                    body.length);
            try {
                for (byte[] piece : RandomChunks.of(body)) {
                    if (piece.length > 0) {
                        post.bytes(ByteBuffer.wrap(piece));
                    }
                }
                post.end();
            } catch (IOException e) {
                throw new AssertionError("unexpected I/O failure", e);
            }
        }

        private Message message() {
            try {
                return Message.parseFrom(body);
            } catch (InvalidProtocolBufferException e) {
                throw new AssertionError("malformed body was accepted", e);
            }
        }

        private Object stubExchange(String method, Object[] args) {
            return switch (method) {
                case "getRequest" -> Stubs.of(HttpServletRequest.class, this::stubRequest);
                case "getResponse" -> Stubs.of(HttpServletResponse.class, this::stubResponse);
                case "complete" -> {
                    completions++;
                    yield null;
                }
                default -> throw new AssertionError(method);
            };
        }

        private Object stubRequest(String method, Object[] args) {
            return switch (method) {
                case "getHeader" -> headers.get((String) args[0]);
                case "getHeaders" -> {
                    String value = headers.get((String) args[0]);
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

        private Object stubResponse(String method, Object[] args) {
            switch (method) {
                case "setStatus" -> statuses.add((Integer) args[0]);
                case "setContentType", "setHeader" -> {
                    // Only the status is checked.
                }
                default -> throw new AssertionError(method);
            }
            return null;
        }
    }

    private static PeerEnvironment environment() {
        return PeerFixture.environment(
                TestConfig.of(MEMBER, ClusterId.parse("cdf818194e3a8c32"))
                        .maxMessageBytes(LIMIT)
                        .build(),
                PeerFixture.node(Stubs.of(RaftCallback.class, (method, args) -> switch (method) {
                    case "process" -> {
                        PROCESSED.add(((Envelope) args[0]).message());
                        yield RaftCallback.ACCEPTED;
                    }
                    case "isIdRemoved" -> args[0].equals(REMOVED);
                    default -> throw new AssertionError(method);
                })),
                Stubs.of(
                        Scheduler.class,
                        (method, args) -> method.equals("nanoTime") ? (Object) 0L : (Scheduler.Cancellable) () -> {}),
                Runnable::run,
                new Random(1),
                List.of(),
                RelayHooks.NONE);
    }

    private static PeerRegistry registry() {
        return Stubs.of(PeerRegistry.class, (method, args) -> switch (method) {
            case "find" -> Optional.of(KNOWN).filter(peer -> peer.id().equals(args[0]));
            case "isRunning" -> true;
            case "registerRemote" -> true;
            case "all" -> List.of(KNOWN);
            default -> throw new AssertionError(method);
        });
    }

    /**
     * Stubs the Jetty channel that {@link Exchanges} uses: the connection stays open, and writes succeed immediately.
     */
    private static ServletChannel channel() {
        EndPoint endPoint = Stubs.of(EndPoint.class, (method, args) -> {
            throw new AssertionError("unexpected call on the endpoint: " + method);
        });
        Connection connection = Stubs.of(Connection.class, (method, args) -> endPoint);
        ConnectionMetaData metaData = Stubs.of(ConnectionMetaData.class, (method, args) -> switch (method) {
            case "getConnection" -> connection;
            case "getHttpVersion" -> HttpVersion.HTTP_1_1;
            case "getHttpConfiguration" -> new HttpConfiguration();
            default -> null;
        });
        Request request = Stubs.of(Request.class, (method, args) -> switch (method) {
            case "getConnectionMetaData" -> metaData;
            case "getHttpURI" -> HttpURI.from("/raft");
            default -> null;
        });
        Response response = Stubs.of(Response.class, (method, args) -> {
            if (method.equals("write")) {
                ((Callback) args[2]).succeeded();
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
