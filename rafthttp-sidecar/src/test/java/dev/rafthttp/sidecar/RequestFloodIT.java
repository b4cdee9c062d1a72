package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.TestNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.eclipse.jetty.util.IO;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Floods a sidecar's ports from the members' own address, with input that never pauses. */
@Tag("stress")
class RequestFloodIT extends SidecarPair {
    private static final int CONNECTIONS = 400;

    /** The limit for both sidecars together. Without isolation, the flood occupies all 200 threads of one. */
    private static final int MAX_THREADS = 60;

    private final AtomicLong responses = new AtomicLong();
    private volatile boolean isOver;

    enum Load {
        PROBES("", "GET /raft/probing HTTP/1.1\r\nHost: localhost\r\n\r\n"),
        REJECTED_POSTS("", "POST /raft HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx"),
        ONE_BYTE_CHUNKS("POST /raft HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n", "1\r\nx\r\n"),
        HEALTH_CHECKS("", "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n");

        private final String start;
        private final String repeated;

        Load(String start, String repeated) {
            this.start = start;
            this.repeated = repeated;
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldAcceptNodeAndMemberAndCarryMessagesDuringFlood(Load load) throws Exception {
        // The flood must not make a stream exceed the production timeouts.
        start(optionsOfB().withTransport(TransportSettings.DEFAULT));
        FutureTask<Void> flood = new FutureTask<>(() -> flood(load == Load.HEALTH_CHECKS ? nodeB : peerB, load));
        new Thread(flood, "flood").start();
        try {
            await().until(() -> responses.get() > 2 * CONNECTIONS);

            TestNode node = attach(optionsOfB());
            a(optionsOfA().withTransport(TransportSettings.DEFAULT));
            awaitStreams();
            for (long index = 1; index <= 200; index++) {
                send(index, index);
                assertThat(node.nextMessage().getIndex()).isEqualTo(index);
            }

            assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> thread.getName().startsWith("sidecar"))
                    .hasSizeLessThan(MAX_THREADS);
        } finally {
            isOver = true;
            flood.get();
        }
    }

    private Void flood(URI target, Load load) throws IOException {
        ByteBuffer discarded = ByteBuffer.allocate(64 << 10);
        try (Selector selector = Selector.open()) {
            while (!isOver) {
                for (int i = selector.keys().size(); i < CONNECTIONS; i++) {
                    SocketChannel client =
                            SocketChannel.open(new InetSocketAddress(target.getHost(), target.getPort()));
                    client.setOption(StandardSocketOptions.SO_SNDBUF, 64 << 10)
                            .write(StandardCharsets.US_ASCII.encode(load.start));
                    client.configureBlocking(false)
                            .register(
                                    selector,
                                    SelectionKey.OP_READ | SelectionKey.OP_WRITE,
                                    StandardCharsets.US_ASCII.encode(load.repeated.repeat(1000)));
                }
                selector.select(key -> exchange(key, discarded.clear()), 100);
            }
            selector.keys().forEach(key -> IO.close(key.channel()));
        }
        return null;
    }

    private void exchange(SelectionKey key, ByteBuffer discarded) {
        SocketChannel client = (SocketChannel) key.channel();
        ByteBuffer requests = (ByteBuffer) key.attachment();
        try {
            if (client.read(discarded) > 0) {
                responses.incrementAndGet();
            }
            client.write(requests.hasRemaining() ? requests : requests.rewind());
        } catch (IOException closedByServer) {
            IO.close(client);
        }
    }
}
