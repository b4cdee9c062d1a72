package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.peer.StreamSink;
import dev.rafthttp.testkit.Stubs;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.jetty.server.Response;
import org.junit.jupiter.api.Test;

/** A stream is closed while a write is under way. A reader must see that the connection is cut, and no proper end. */
class OutboundPullStreamTest {
    private final List<String> events = new ArrayList<>();
    private Runnable atTheCut = () -> {};
    private Runnable inTheWrite = () -> {};
    private final OutboundPullStream stream = new OutboundPullStream(
            Stubs.of(
                    AsyncContext.class,
                    (method, given) -> method.equals("getRequest")
                            ? Stubs.of(HttpServletRequest.class, (getter, name) -> null)
                            : events.add(method)),
            Stubs.of(Response.class, (method, given) -> {
                inTheWrite.run();
                return null;
            }),
            () -> {
                atTheCut.run();
                events.add("cut");
            });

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
    void shouldCutTheConnectionFirstWhenTheWriteEndsMeanwhile() {
        atTheCut = stream::succeeded;
        stream.write(ByteBuffer.allocate(1), completion);

        stream.close(new IOException("replaced"));
        stream.close(new IOException("again"));

        assertThat(events).containsExactly("written", "cut", "complete");
    }

    @Test
    void shouldCompleteTheRequestWhenTheWriteEndsLater() {
        stream.write(ByteBuffer.allocate(1), completion);
        stream.close(new IOException("replaced"));
        assertThat(events).containsExactly("cut");

        stream.failed(new IOException("cut"));

        assertThat(events).containsExactly("cut", "complete", "not written");
    }

    @Test
    void shouldCompleteTheRequestWhenThereIsNoMemoryToWrite() {
        inTheWrite = () -> {
            throw new OutOfMemoryError("of this test");
        };
        stream.write(ByteBuffer.allocate(1), completion);

        stream.close(new IOException("not written"));

        assertThat(events).containsExactly("not written", "cut", "complete");
    }
}
