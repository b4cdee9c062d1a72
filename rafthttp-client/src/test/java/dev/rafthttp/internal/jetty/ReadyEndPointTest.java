package dev.rafthttp.internal.jetty;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReadyEndPointTest {
    private static final byte[] FRAME = {1, 2, 3};

    private Selector selector;
    private SocketChannel peer;
    private SocketChannel socket;
    private ReadyEndPoint endPoint;

    @BeforeEach
    void connect() throws IOException {
        selector = Selector.open();
        try (ServerSocketChannel listener =
                ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
            peer = SocketChannel.open(listener.getLocalAddress());
            socket = listener.accept();
        }
        socket.configureBlocking(false);
        SelectionKey key = socket.register(selector, SelectionKey.OP_READ);
        endPoint = new ReadyEndPoint(socket, null, key, new ScheduledExecutorScheduler());
    }

    @AfterEach
    void close() throws IOException {
        peer.close();
        socket.close();
        selector.close();
    }

    @Test
    void shouldReadAgainOnlyAfterTheSelectorReportsBytesWhenAReadEmptiedTheSocket() throws IOException {
        sendAndSelect();
        assertThat(endPoint.fill(BufferUtil.allocate(100))).isEqualTo(FRAME.length);

        // The bytes are there, but nobody has said so yet.
        peer.write(ByteBuffer.wrap(FRAME));
        selector.select();
        assertThat(endPoint.fill(BufferUtil.allocate(100))).isZero();

        endPoint.onSelected();
        assertThat(endPoint.fill(BufferUtil.allocate(100))).isEqualTo(FRAME.length);
    }

    @Test
    void shouldReadOnWhenAReadFilledItsBuffer() throws IOException {
        sendAndSelect();
        assertThat(endPoint.fill(BufferUtil.allocate(2))).isEqualTo(2);

        assertThat(endPoint.fill(BufferUtil.allocate(2))).isEqualTo(1);
    }

    @Test
    void shouldReadOnWhenTheStreamIsBusy() throws IOException {
        peer.write(ByteBuffer.allocate(ReadyEndPoint.BUSY_BYTES));
        selector.select();
        endPoint.onSelected();
        assertThat(endPoint.fill(BufferUtil.allocate(2 * ReadyEndPoint.BUSY_BYTES)))
                .isEqualTo(ReadyEndPoint.BUSY_BYTES);

        peer.write(ByteBuffer.wrap(FRAME));
        selector.select();
        assertThat(endPoint.fill(BufferUtil.allocate(100))).isEqualTo(FRAME.length);
    }

    @Test
    void shouldFindTheEndWhenTheSelectorReportsIt() throws IOException {
        sendAndSelect();
        assertThat(endPoint.fill(BufferUtil.allocate(100))).isEqualTo(FRAME.length);

        peer.close();
        selector.select();
        endPoint.onSelected();

        assertThat(endPoint.fill(BufferUtil.allocate(100))).isEqualTo(-1);
    }

    /** Java would keep 16 MiB outside of the heap for each thread that writes as much at once. */
    @Test
    void shouldKeepLittleMemoryWhenALargeBufferIsWritten() throws IOException {
        ByteBuffer arrived = ByteBuffer.allocateDirect(64 << 10);
        BufferPoolMXBean direct = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .findFirst()
                .orElseThrow();
        long before = direct.getMemoryUsed();
        ByteBuffer head = ByteBuffer.wrap(FRAME);
        ByteBuffer large = ByteBuffer.allocate(16 << 20);
        int left = head.remaining() + large.remaining();

        boolean written = false;
        while (left > 0) {
            written = written || endPoint.flush(head, large);
            left -= peer.read(arrived.clear());
        }

        assertThat(written).isTrue();
        assertThat(large.limit()).isEqualTo(large.capacity());
        assertThat(direct.getMemoryUsed() - before).isLessThan(1 << 20);
    }

    private void sendAndSelect() throws IOException {
        peer.write(ByteBuffer.wrap(FRAME));
        selector.select();
        endPoint.onSelected();
    }
}
