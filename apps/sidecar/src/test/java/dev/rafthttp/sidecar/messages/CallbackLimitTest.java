package dev.rafthttp.sidecar.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.Parts;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.ToIntBiFunction;
import java.util.stream.IntStream;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests posting to a node that rejects some requests. */
class CallbackLimitTest {
    /** A sentinel status code that makes the node close the connection without responding. */
    private static final int CLOSE = 444;

    private static final MemberId PEER = new MemberId(1);

    private final NodeAttachment attachment = Parts.attachment();
    private final CompletableFuture<Void> backlogQueued = new CompletableFuture<>();
    private final URI url = FreeUrls.next();
    private final List<Long> taken = new CopyOnWriteArrayList<>();
    private final List<Integer> bodySizes = new CopyOnWriteArrayList<>();
    private final CallbackPoster poster = new CallbackPoster(url, Optional.empty(), Optional.empty(), attachment);
    private final Server node = new Server(new InetSocketAddress(url.getHost(), url.getPort()));

    @AfterEach
    void close() throws Exception {
        poster.close();
        node.stop();
    }

    /** Delivers a backlog of messages with the given sizes. The node does not respond until all messages are queued. */
    private void deliver(ToIntBiFunction<Integer, List<Long>> status, IntStream sizes) throws Exception {
        node.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws IOException {
                ByteBuffer body = Content.Source.asByteBuffer(request);
                int size = body.remaining();
                bodySizes.add(size);
                if (size > 0) {
                    backlogQueued.join();
                }
                List<Long> indexes = new ArrayList<>();
                while (body.hasRemaining()) {
                    byte[] message = new byte[(int) body.getLong()];
                    body.get(message);
                    indexes.add(Message.parseFrom(message).getIndex());
                }
                int code = status.applyAsInt(size, indexes);
                if (code == CLOSE) {
                    request.getConnectionMetaData().getConnection().close();
                }
                response.setStatus(code);
                if (response.getStatus() == 204) {
                    taken.addAll(indexes);
                }
                callback.succeeded();
                return true;
            }
        });
        node.start();
        poster.start();
        await().until(attachment::isAttached);
        int[] all = sizes.toArray();
        for (int index = 0; index < all.length; index++) {
            attachment.put(new Envelope(
                    PEER,
                    0,
                    Message.newBuilder()
                            .setType(MessageType.MsgApp)
                            .setIndex(index)
                            .setContext(ByteString.copyFrom(new byte[all[index]]))
                            .build()));
        }
        backlogQueued.complete(null);
        await().until(() -> attachment.status().messages() == 0 && poster.isIdle());
    }

    @Test
    void shouldLimitPostSizeWhenDrainingBacklog() throws Exception {
        deliver((bytes, indexes) -> 204, IntStream.generate(() -> 10_000).limit(30));

        assertThat(taken).hasSize(30).isSorted();
        assertThat(bodySizes).allMatch(bytes -> bytes <= (64 << 10) + 10_100).hasSizeLessThan(10);
    }

    @ParameterizedTest
    @ValueSource(ints = {400, 413, 503})
    void shouldDropOnlyRejectedLargeMessage(int status) throws Exception {
        deliver((bytes, indexes) -> bytes > 100_000 ? status : 204, IntStream.of(10, 10, 10, 100_000, 10));

        assertThat(taken).containsExactly(0L, 1L, 2L, 4L);
        assertThat(attachment.status()).isEqualTo(new NodeAttachment.Status(0, 0, 5, 0, 1, 0));
    }

    @Test
    void shouldDiscardBacklogWhenConnectionToNodeIsLost() throws Exception {
        deliver((bytes, indexes) -> indexes.contains(1L) ? CLOSE : 204, IntStream.of(100_000, 100_000, 100_000));

        assertThat(taken).containsExactly(0L);
        assertThat(attachment.status()).isEqualTo(new NodeAttachment.Status(0, 0, 2, 1, 0, 1));
    }

    @Test
    void shouldDetachAndDropMessagesWhenIdleNodeStops() throws Exception {
        deliver((bytes, indexes) -> 204, IntStream.empty());

        node.stop();
        await().until(() -> !attachment.isAttached());
        assertThat(attachment.put(
                        new Envelope(PEER, 0, Message.newBuilder().setIndex(1).build())))
                .isCompletedExceptionally();
        node.start();
        await().until(attachment::isAttached);
        attachment.put(new Envelope(PEER, 0, Message.newBuilder().setIndex(2).build()));

        await().untilAsserted(() -> assertThat(taken).containsExactly(2L));
    }
}
