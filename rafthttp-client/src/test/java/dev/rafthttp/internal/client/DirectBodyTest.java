package dev.rafthttp.internal.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.peer.StreamSink.WriteCompletion;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Result;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bytes that a server gets, when Jetty writes the head and the end, and the body its own chunks. */
class DirectBodyTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** More than the buffers of two sockets hold. */
    private static final int TOO_MANY_BYTES = 64 << 20;

    private final HttpClient http = new HttpClient();
    private final CompletableFuture<Result> result = new CompletableFuture<>();
    private DirectBody body;
    private Socket server;

    @BeforeEach
    void sendHead() throws Exception {
        http.start();
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            Request request = http.POST("http://127.0.0.1:" + listener.getLocalPort());
            body = new DirectBody(request, request::abort);
            request.headers(fields -> fields.put("Expect", "100-continue"))
                    .body(body)
                    .send(result::complete);
            server = listener.accept();
        }
        server.setSoTimeout((int) PATIENCE.toMillis());
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            head.append(received(1));
        }
        assertThat(head).contains("Transfer-Encoding: chunked");
    }

    @AfterEach
    void close() throws Exception {
        server.close();
        http.stop();
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "15, f", "16, 10", "255, ff", "256, 100", "43981, abcd", "131072, 20000"})
    void shouldWriteEachPieceAsAWholeChunk(int size, String digits) throws Exception {
        respond("100 Continue");
        String data = "x".repeat(size);
        String chunk = digits + "\r\n" + data + "\r\n";

        for (int i = 0; i < 2; i++) {
            CompletableFuture<Void> written = write(data);

            assertThat(received(chunk.length())).isEqualTo(chunk);
            assertThat(written).succeedsWithin(PATIENCE);
        }
    }

    @Test
    void shouldEndTheRequestProperlyAndNotForAPieceWithoutBytes() throws Exception {
        respond("100 Continue");
        assertThat(write("")).succeedsWithin(PATIENCE);
        assertThat(write("abc")).succeedsWithin(PATIENCE);

        body.end();

        String expected = "3\r\nabc\r\n0\r\n\r\n";
        assertThat(received(expected.length())).isEqualTo(expected);
        respond("204 No Content");
        assertThat(result.get(PATIENCE.toSeconds(), SECONDS).getFailure()).isNull();
    }

    @Test
    void shouldWriteNothingUntilTheServerAsksForTheBody() throws Exception {
        CompletableFuture<Void> written = write("abc");
        assertThat(written).isNotDone();

        respond("100 Continue");

        assertThat(received(8)).isEqualTo("3\r\nabc\r\n");
        assertThat(written).succeedsWithin(PATIENCE);
    }

    @Test
    void shouldFailAWriteThatWaitsAndAllLaterOnesWhenItIsClosed() throws Exception {
        CompletableFuture<Void> waiting = write("abc");
        IOException cause = new IOException("given up");

        body.close(cause);

        assertThat(waiting)
                .failsWithin(PATIENCE)
                .withThrowableOfType(ExecutionException.class)
                .withCause(cause);
        assertThat(write("def")).isCompletedExceptionally();
        assertThat(server.getInputStream().read()).isEqualTo(-1);
    }

    @Test
    void shouldFailAWriteUnderWayWhenItIsClosed() throws Exception {
        respond("100 Continue");
        assertThat(write("abc")).succeedsWithin(PATIENCE);
        CompletableFuture<Void> underWay = write(ByteBuffer.allocate(TOO_MANY_BYTES));
        assertThat(underWay).isNotDone();

        body.close(new IOException("given up"));

        assertThat(underWay).failsWithin(PATIENCE).withThrowableOfType(ExecutionException.class);
    }

    private CompletableFuture<Void> write(String text) {
        return write(US_ASCII.encode(text));
    }

    private CompletableFuture<Void> write(ByteBuffer bytes) {
        CompletableFuture<Void> written = new CompletableFuture<>();
        body.write(bytes, new WriteCompletion() {
            @Override
            public void succeeded() {
                written.complete(null);
            }

            @Override
            public void failed(Throwable cause) {
                written.completeExceptionally(cause);
            }
        });
        return written;
    }

    private void respond(String status) throws IOException {
        server.getOutputStream().write(("HTTP/1.1 " + status + "\r\n\r\n").getBytes(US_ASCII));
    }

    private String received(int count) throws IOException {
        byte[] bytes = server.getInputStream().readNBytes(count);
        assertThat(bytes).as("bytes before the end of the connection").hasSize(count);
        return new String(bytes, US_ASCII);
    }
}
