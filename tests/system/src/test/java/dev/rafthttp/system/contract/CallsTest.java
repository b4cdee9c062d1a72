package dev.rafthttp.system.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(Form.class)
class CallsTest {
    private static final MemberId A = MemberId.fromServerId("node-a:8081");
    private static final MemberId B = MemberId.fromServerId("node-b:8081");

    private final ExecutorService raftThreads = Executors.newCachedThreadPool();

    /** For each request that B has received, the action that replies with its text in upper case. */
    private final BlockingQueue<Runnable> replies = new LinkedBlockingQueue<>();

    private final Map<MemberId, List<URI>> members = Map.of(A, List.of(FreeUrls.next()), B, List.of(FreeUrls.next()));
    private final Deque<AutoCloseable> running = new ArrayDeque<>();
    private Calls a;
    private Calls b;

    @Parameter
    private Form form;

    @TempDir
    private Path directory;

    @BeforeEach
    void connect() throws InterruptedException {
        a = start(A, CompletableFuture::completedStage);
        b = start(B, request -> {
            CompletableFuture<ByteString> reply = new CompletableFuture<>();
            replies.add(() -> reply.complete(
                    ByteString.copyFromUtf8(request.toStringUtf8().toUpperCase(Locale.ROOT))));
            return reply;
        });
        // Both are running by now, so no dial fails, and no report of that fails a call.
        a.transport.setPeers(members);
        b.transport.setPeers(members);
    }

    private Calls start(MemberId id, Function<ByteString, CompletionStage<ByteString>> handler)
            throws InterruptedException {
        Form.Host host = form.host(id, members.get(id).get(0), directory.resolve("sidecar-" + id));
        running.push(host.sidecar());
        FileSnapshotStore snapshots = new FileSnapshotStore(directory.resolve("node-" + id));
        Calls calls = new Calls(id, callback -> host.transports().build(callback, raftThreads, snapshots), handler);
        running.push(calls.transport);
        calls.transport.start();
        if (calls.transport instanceof SidecarClient client) {
            assertThat(client.awaitConnected(Timeouts.LONG)).isTrue();
        }
        return calls;
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
        raftThreads.shutdown();
    }

    @Test
    void shouldMatchRepliesThatArriveOutOfOrder() throws Exception {
        List<CompletableFuture<ByteString>> calls =
                List.of(call("first", Timeouts.LONG), call("second", Timeouts.LONG));
        Runnable first = replies.take();

        replies.take().run();
        first.run();

        assertThat(calls).map(call -> call.join().toStringUtf8()).containsExactly("FIRST", "SECOND");
    }

    @Test
    void shouldTimeOutAndIgnoreLateReply() throws Exception {
        assertThatThrownBy(call("slow", Duration.ofMillis(10))::join).hasCauseInstanceOf(TimeoutException.class);
        CompletableFuture<ByteString> next = call("next", Timeouts.LONG);

        replies.take().run();
        replies.take().run();

        assertThat(next.join().toStringUtf8()).isEqualTo("NEXT");
    }

    @Test
    void shouldFailCallWhenPeerBecomesUnreachable() throws Exception {
        CompletableFuture<ByteString> call = call("unanswered", Timeouts.LONG);
        replies.take();

        b.transport.close();

        assertThatThrownBy(call::join).hasCauseInstanceOf(IOException.class);
    }

    private CompletableFuture<ByteString> call(String request, Duration timeout) {
        return a.call(B, ByteString.copyFromUtf8(request), true, timeout);
    }
}
