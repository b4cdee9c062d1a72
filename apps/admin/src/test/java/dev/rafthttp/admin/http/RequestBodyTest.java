package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ManualExecutor;
import dev.rafthttp.testkit.Stubs;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Components;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.thread.ThreadPool;
import org.junit.jupiter.api.Test;

class RequestBodyTest {
    private final Queue<Content.Chunk> arrived = new ArrayDeque<>();
    private final ManualExecutor pool = new ManualExecutor();
    private final ThreadPool threads = Stubs.of(ThreadPool.class, (method, given) -> {
        pool.execute((Runnable) given[0]);
        return null;
    });
    private final Queue<Runnable> demands = new ArrayDeque<>();
    private final CountingSink sink = new CountingSink();

    private static final class CountingSink implements RequestBody.Sink {
        private int chunks;
        private int due;

        @Override
        public int dueBytes(int arriving) {
            return due;
        }

        @Override
        public boolean bytes(ByteBuffer buffer) {
            chunks++;
            return true;
        }

        @Override
        public void end() {
            throw new AssertionError("unexpected end of body");
        }

        @Override
        public void failed(Throwable cause) {
            throw new AssertionError(cause);
        }

        @Override
        public boolean mayBlock() {
            return false;
        }
    }

    private Object respond(String method, Object[] given) {
        return switch (method) {
            case "read" -> arrived.poll();
            case "demand" -> demands.add((Runnable) given[0]);
            case "getComponents" -> Stubs.of(Components.class, (name, none) -> threads);
            default -> throw new AssertionError(method);
        };
    }

    @Test
    void shouldHandOffToPoolAfterManyOneByteChunks() {
        new RequestBody(Stubs.of(Request.class, this::respond), sink).run();
        for (int i = 0; i < 1_000; i++) {
            arrived.add(Content.Chunk.from(ByteBuffer.allocate(1), false));
        }

        demands.remove().run();
        assertThat(sink.chunks).isBetween(100, 999);
        pool.runNext();

        assertThat(sink.chunks).isEqualTo(1_000);
    }

    @Test
    void shouldHandOffToPoolWhenChunkCompletesLargeMessage() {
        new RequestBody(Stubs.of(Request.class, this::respond), sink).run();
        sink.due = 1 << 20;
        arrived.add(Content.Chunk.from(ByteBuffer.allocate(1), false));

        demands.remove().run();

        assertThat(sink.chunks).isZero();
        pool.runNext();
        assertThat(sink.chunks).isOne();
        assertThat(demands).hasSize(1);
    }
}
