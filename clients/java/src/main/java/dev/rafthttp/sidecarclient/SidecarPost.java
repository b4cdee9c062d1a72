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
 * One {@code POST} with a body that is written piece by piece. Any response of the sidecar ends it, even before the end of the body.
 *
 * <p>Written by one thread.
 */
final class SidecarPost extends BufferingResponseListener implements AutoCloseable {
    private static final int MAX_RESPONSE_BYTES = 4 << 10;
    /** The JDK copies a heap buffer to a direct one of the same size for every write, so writes are kept small. */
    private static final int WRITE_BYTES = 64 << 10;

    private static final String CONTENT_TYPE = "application/octet-stream";

    private final AsyncRequestContent body = new AsyncRequestContent(CONTENT_TYPE);
    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    private final Request request;
    private final Consumer<Throwable> ended;

    /** The sidecar's response. */
    record Outcome(int status, String text) {}

    SidecarPost(SidecarHttp http, String path) {
        this(http, path, cause -> {});
    }

    /** @param ended called when the post has ended, perhaps several times, on a thread that must not be blocked */
    SidecarPost(SidecarHttp http, String path, Consumer<Throwable> ended) {
        super(MAX_RESPONSE_BYTES);
        this.request = http.request(HttpMethod.POST, path).body(body);
        this.ended = ended;
    }

    /** Sends the headers. */
    void open() {
        request.send(this);
    }

    /**
     * Writes bytes, which may be used again afterwards.
     *
     * @throws IOException if the post has ended
     */
    void write(ByteBuffer bytes) throws IOException {
        Content.Sink.write(body, false, bytes);
    }

    /** Writes a frame of any size without copying its message. Returns false if the post has ended; its outcome says why. */
    boolean tryWrite(Envelope envelope) {
        OutputStream pieces = new OutputStream() {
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
            CodedOutputStream out = CodedOutputStream.newInstance(pieces, WRITE_BYTES);
            envelope.message().writeTo(out);
            out.flush();
            return true;
        } catch (IOException postEnded) {
            return false;
        }
    }

    /** Ends the body. */
    void end() {
        body.close();
    }

    /**
     * Waits for the response.
     *
     * @throws IOException if the post ends without one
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
        ended(SidecarHttp.refused(response.getStatus(), String.valueOf(getContentAsString())));
    }

    @Override
    public void onFailure(Response response, Throwable failure) {
        outcome.completeExceptionally(failure);
        ended(failure);
    }

    @Override
    public void onComplete(Result result) {
        if (result.isFailed()) {
            outcome.completeExceptionally(result.getFailure());
            ended(result.getFailure());
        }
    }

    private void ended(Throwable why) {
        ended.accept(why);
        // This also ends a write that is under way.
        request.abort(why);
    }

    /** Ends the post, its body cut off; does nothing if it has ended. */
    void hangUp() {
        request.abort(new IOException("it is being closed"));
    }

    /** Ends the connection. */
    @Override
    public void close() {
        hangUp();
    }
}
