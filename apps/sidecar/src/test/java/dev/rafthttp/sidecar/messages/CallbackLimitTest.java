package dev.rafthttp.sidecar.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
import org.junit.jupiter.params.provider.CsvSource;

/** A node whose server refuses some bodies. */
class CallbackLimitTest {
    /** In place of a status: no response. */
    private static final int CLOSE = 444;

    private static final MemberId PEER = new MemberId(1);

    private final NodeInbox inbox = new NodeInbox(64 << 20, dropped -> {});
    private final URI url = FreeUrls.next();
    private final List<Long> taken = new CopyOnWriteArrayList<>();
    private final List<Integer> bodySizes = new CopyOnWriteArrayList<>();
    private final CallbackPoster poster = new CallbackPoster(url, Optional.empty(), Optional.empty(), inbox);
    private final Server node = new Server(new InetSocketAddress(url.getHost(), url.getPort()));

    @AfterEach
    void close() throws Exception {
        poster.close();
        node.stop();
    }

    /** Starts the node and the poster, when a backlog of messages with these sizes waits. */
    private void deliver(ToIntBiFunction<Integer, List<Long>> status, IntStream sizes) throws Exception {
        node.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws IOException {
                ByteBuffer body = Content.Source.asByteBuffer(request);
                int size = body.remaining();
                bodySizes.add(size);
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
        sizes.forEach(size -> inbox.put(new Envelope(
                PEER,
                0,
                Message.newBuilder()
                        .setType(MessageType.MsgApp)
                        .setIndex(inbox.size())
                        .setContext(ByteString.copyFrom(new byte[size]))
                        .build())));
        poster.start();
        await().until(() -> inbox.isEmpty() && poster.isIdle());
    }

    @Test
    void shouldBoundPostsWhenThereIsABacklog() throws Exception {
        deliver((bytes, indexes) -> 204, IntStream.generate(() -> 10_000).limit(30));

        assertThat(taken).hasSize(30).isSorted();
        assertThat(bodySizes).allMatch(bytes -> bytes <= (64 << 10) + 10_100).hasSizeLessThan(10);
    }

    @ParameterizedTest
    @CsvSource({"400, 1, 0", "413, 1, 0", "503, 1, 0", CLOSE + ", 0, 1"})
    void shouldCountAndNotRepeatAMessageWhenItsPostFails(int status, long rejected, long inDoubt) throws Exception {
        deliver(
                (bytes, indexes) -> indexes.contains(1L) ? status : 204,
                IntStream.generate(() -> 100_000).limit(3));

        assertThat(taken).containsExactly(0L, 2L);
        assertThat(bodySizes).filteredOn(bytes -> bytes > 0).hasSize(3);
        assertThat(inbox.status().rejected()).isEqualTo(rejected);
        assertThat(inbox.status().inDoubt()).isEqualTo(inDoubt);
        assertThat(poster.isAttached()).isTrue();
    }

    @Test
    void shouldDropOnePostAndKeepTheRestWhenTheNodeHasStopped() throws Exception {
        deliver((bytes, indexes) -> 204, IntStream.empty());
        node.stop();

        inbox.put(new Envelope(PEER, 0, Message.newBuilder().setIndex(1).build()));
        await().until(() -> inbox.status().rejected() + inbox.status().inDoubt() == 1);
        inbox.put(new Envelope(PEER, 0, Message.newBuilder().setIndex(2).build()));
        node.start();

        await().untilAsserted(() -> assertThat(taken).containsExactly(2L));
    }

    @Test
    void shouldDropNothingWhenTheNodeRefusesEvenAnEmptyPost() throws Exception {
        deliver((bytes, indexes) -> bodySizes.size() <= 2 ? 400 : 204, IntStream.of(10, 10));

        assertThat(taken).containsExactly(0L, 1L);
    }
}
