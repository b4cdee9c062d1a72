package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.testkit.Stubs;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.jetty.server.Response;
import org.junit.jupiter.api.Test;

/** Verifies that closing a stream during a write aborts the connection instead of ending the response normally. */
class OutboundPullStreamTest {
    private final List<String> events = new ArrayList<>();
    private Runnable onAbort = () -> {};
    private Runnable onWrite = () -> {};
    private final OutboundPullStream stream = new OutboundPullStream(
            Stubs.of(
                    AsyncContext.class,
                    (method, given) -> method.equals("getRequest")
                            ? Stubs.of(HttpServletRequest.class, (getter, name) -> null)
                            : events.add(method)),
            Stubs.of(Response.class, (method, given) -> {
                onWrite.run();
                return null;
            }),
            () -> {
                onAbort.run();
                events.add("cut");
            },
            null);

    private final StreamSink.WriteCompletion completion = new StreamSink.WriteCompletion() {
        @Override
        public void succeeded() {
            events.add("written");
        }

        @Override
        public void failed(Throwable cause) {
            events.add("not written");
        }
    };

    @Test
    void shouldAbortBeforeCompletingWhenWriteFinishesDuringClose() {
        onAbort = stream::succeeded;
        stream.write(ByteBuffer.allocate(1), completion);

        stream.close(new IOException("replaced"));
        stream.close(new IOException("again"));

        assertThat(events).containsExactly("written", "cut", "complete");
    }

    @Test
    void shouldCompleteRequestAfterPendingWriteFinishes() {
        stream.write(ByteBuffer.allocate(1), completion);
        stream.close(new IOException("replaced"));
        assertThat(events).containsExactly("cut");

        stream.failed(new IOException("cut"));

        assertThat(events).containsExactly("cut", "complete", "not written");
    }

    @Test
    void shouldCompleteRequestWhenWriteRunsOutOfMemory() {
        onWrite = () -> {
            throw new OutOfMemoryError("injected");
        };
        stream.write(ByteBuffer.allocate(1), completion);

        stream.close(new IOException("not written"));

        assertThat(events).containsExactly("not written", "cut", "complete");
    }
}
