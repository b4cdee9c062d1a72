package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.FrameReader;
import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.Request;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads messages from a streaming response on a dedicated thread and reconnects when it ends. The connection
 * is guarded by {@code this}.
 */
final class StreamFollower implements AutoCloseable {
    private static final Duration SILENCE = Duration.ofHours(1);
    private static final Duration PAUSE = Duration.ofMillis(20);

    private final int port;
    private final Request request;
    private final Function<InputStream, FrameReader> frames;
    private final Consumer<byte[]> messages;
    private final Thread thread = new Thread(this::run, "tail");
    private @Nullable HttpConnection connection;
    private boolean isClosed;

    StreamFollower(int port, Request request, Function<InputStream, FrameReader> frames, Consumer<byte[]> messages) {
        this.port = port;
        this.request = request;
        this.frames = frames;
        this.messages = messages;
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        while (isOpen()) {
            try (HttpConnection opened = HttpConnection.to(port)) {
                opened.send(request);
                read(opened);
            } catch (IOException ended) {
                // Retry after a pause. Failures are expected while the server is starting or closing its streams.
                pause();
            }
        }
    }

    private void read(HttpConnection opened) throws IOException {
        Headers headers = opened.readHeaders();
        if (headers.status() != 200) {
            throw new IOException("request rejected: " + headers.start());
        }
        FrameReader reader = frames.apply(opened.body(headers));
        opened.setReadTimeout(SILENCE);
        if (attach(opened)) {
            while (true) {
                messages.accept(reader.next());
            }
        }
    }

    private synchronized boolean isOpen() {
        return !isClosed;
    }

    private synchronized boolean attach(HttpConnection opened) {
        connection = opened;
        notifyAll();
        return !isClosed;
    }

    private synchronized void pause() {
        connection = null;
        long end = System.nanoTime() + PAUSE.toNanos();
        try {
            for (long remaining = PAUSE.toMillis();
                    remaining > 0 && !isClosed;
                    remaining = (end - System.nanoTime()) / 1_000_000) {
                wait(remaining);
            }
        } catch (InterruptedException e) {
            isClosed = true;
            Thread.currentThread().interrupt();
        }
    }

    /** Waits until the stream is established. */
    synchronized void awaitAttached(Duration limit) throws IOException, InterruptedException {
        long end = System.nanoTime() + limit.toNanos();
        while (connection == null) {
            long remaining = (end - System.nanoTime()) / 1_000_000;
            if (remaining <= 0) {
                throw new IOException("no successful response to " + request + " within " + limit.toMillis() + " ms");
            }
            wait(remaining);
        }
    }

    @Override
    public synchronized void close() throws IOException {
        isClosed = true;
        notifyAll();
        if (connection != null) {
            connection.close();
        }
    }
}
