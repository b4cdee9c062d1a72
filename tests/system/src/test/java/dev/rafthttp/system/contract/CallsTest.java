package dev.rafthttp.system.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CallsTest {
    private static final MemberId A = MemberId.fromServerId("node-a:8081");
    private static final MemberId B = MemberId.fromServerId("node-b:8081");

    private final ExecutorService raftThreads = Executors.newCachedThreadPool();

    /** For each request that B has received, the action that replies with its text in upper case. */
    private final BlockingQueue<Runnable> replies = new LinkedBlockingQueue<>();

    private final Calls a = new Calls(A, member(A), CompletableFuture::completedStage);
    private final Calls b = new Calls(B, member(B), request -> {
        CompletableFuture<ByteString> reply = new CompletableFuture<>();
        replies.add(() ->
                reply.complete(ByteString.copyFromUtf8(request.toStringUtf8().toUpperCase(Locale.ROOT))));
        return reply;
    });

    private JettyRaftTransport.Builder member(MemberId id) {
        return JettyRaftTransport.builder(id, new ClusterId(1))
                .unreachableTimeout(Timeouts.LONG)
                .callbackExecutor(raftThreads)
                .listen("127.0.0.1", 0);
    }

    @BeforeEach
    void connect() {
        a.transport.start();
        b.transport.start();
        a.transport.setPeers(Map.of(B, ((JettyRaftTransport) b.transport).urls()));
        b.transport.setPeers(Map.of(A, ((JettyRaftTransport) a.transport).urls()));
    }

    @AfterEach
    void close() {
        a.transport.close();
        b.transport.close();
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

    @Test
    void shouldBePrintedInGuideAsTested() throws IOException {
        String source =
                Files.readString(Checkout.resolve("tests/system/src/test/java/dev/rafthttp/system/contract/Calls.java"));

        assertThat(Checkout.resolve("docs/guides/message-formats.md"))
                .content()
                .contains(source.substring(source.indexOf("final class Calls")));
    }

    private CompletableFuture<ByteString> call(String request, Duration timeout) {
        return a.call(B, ByteString.copyFromUtf8(request), true, timeout);
    }
}
