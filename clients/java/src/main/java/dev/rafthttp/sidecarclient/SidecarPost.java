package dev.rafthttp.sidecarclient;

import com.google.protobuf.CodedOutputStream;
import dev.rafthttp.Envelope;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import dev.rafthttp.sidecarclient.internal.SidecarHttp;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.eclipse.jetty.client.AsyncRequestContent;
import org.eclipse.jetty.client.BufferingResponseListener;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.io.Content;

/**
 * A {@code POST} request with a streaming body. Any response terminates the request, even before the body is complete.
 *
 * <p>Only one thread may write.
 */
final class SidecarPost extends BufferingResponseListener implements AutoCloseable {
    private static final int MAX_RESPONSE_BYTES = 4 << 10;
    /** Writes are kept small because the JDK copies each heap buffer into a direct buffer of the same size. */
    private static final int WRITE_BYTES = 64 << 10;

    private static final String CONTENT_TYPE = "application/octet-stream";

    private final AsyncRequestContent body = new AsyncRequestContent(CONTENT_TYPE);
    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    private final Request request;
    private final Consumer<Throwable> onTerminated;

    /** The sidecar's response. */
    record Outcome(int status, String text) {}

    SidecarPost(SidecarHttp http, String path) {
        this(http, path, cause -> {});
    }

    /** @param onTerminated called, possibly more than once, when the request terminates; must not block */
    SidecarPost(SidecarHttp http, String path, Consumer<Throwable> onTerminated) {
        super(MAX_RESPONSE_BYTES);
        this.request = http.request(HttpMethod.POST, path).body(body);
        this.onTerminated = onTerminated;
    }

    /** Sends the request headers. */
    void open() {
        request.send(this);
    }

    /**
     * Writes bytes to the body. The buffer may be reused once this method returns.
     *
     * @throws IOException if the request has terminated
     */
    void write(ByteBuffer bytes) throws IOException {
        Content.Sink.write(body, false, bytes);
    }

    /**
     * Writes a frame of any size without copying its message. Returns false if the request has terminated; {@link
     * #outcome} then provides the cause.
     */
    boolean tryWrite(Envelope envelope) {
        OutputStream chunks = new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                for (long done = 0; done < length; done += WRITE_BYTES) {
                    int count = (int) Math.min(WRITE_BYTES, length - done);
                    SidecarPost.this.write(ByteBuffer.wrap(bytes, offset + (int) done, count));
                }
            }
        };
        try {
            write(NodeFrames.header(
                    envelope.group(), envelope.peer(), envelope.message().getSerializedSize()));
            CodedOutputStream out = CodedOutputStream.newInstance(chunks, WRITE_BYTES);
            envelope.message().writeTo(out);
            out.flush();
            return true;
        } catch (IOException terminated) {
            return false;
        }
    }

    /** Completes the request body. */
    void end() {
        body.close();
    }

    /**
     * Waits for the response.
     *
     * @throws IOException if the request fails without a response
     */
    Outcome outcome() throws IOException, InterruptedException {
        try {
            return outcome.get();
        } catch (ExecutionException e) {
            throw new IOException(Failures.brief(e), e.getCause());
        }
    }

    @Override
    public void onSuccess(Response response) {
        outcome.complete(new Outcome(response.getStatus(), String.valueOf(getContentAsString())));
        terminate(SidecarHttp.unexpectedStatus(response.getStatus(), String.valueOf(getContentAsString())));
    }

    @Override
    public void onFailure(Response response, Throwable failure) {
        outcome.completeExceptionally(failure);
        terminate(failure);
    }

    @Override
    public void onComplete(Result result) {
        if (result.isFailed()) {
            outcome.completeExceptionally(result.getFailure());
            terminate(result.getFailure());
        }
    }

    private void terminate(Throwable cause) {
        onTerminated.accept(cause);
        // Aborting also unblocks any write in progress.
        request.abort(cause);
    }

    /** Aborts the request without completing the body. Does nothing if the request has already terminated. */
    void abort() {
        request.abort(new IOException("request aborted by the client"));
    }

    /** Closes the connection. */
    @Override
    public void close() {
        abort();
    }
}
