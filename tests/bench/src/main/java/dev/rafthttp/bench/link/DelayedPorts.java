package dev.rafthttp.bench.link;

import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.SocketServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;

/**
 * The loopback ports of a cluster, optionally with a TCP proxy before each member that delays every byte. Unlike a real
 * link, a proxy accepts the connections to a dead member, and closes them a round trip later. Thread-safe.
 */
public final class DelayedPorts implements AutoCloseable {
    private static final int BUFFER_BYTES = 64 << 10;

    private final List<Integer> listenPorts = new ArrayList<>();
    private final List<Integer> dialPorts = new ArrayList<>();
    private final List<SocketServer> proxies = new ArrayList<>();
    private volatile long oneWayNanos;

    /** Bytes on their way. None means the end of the stream. */
    @SuppressWarnings("ArrayRecordComponent") // Segments are never compared.
    private record Segment(long arrivalNanos, byte[] bytes) {}

    public DelayedPorts(int members, boolean hasProxies) {
        for (int i = 0; i < members; i++) {
            int port = FreeUrls.next().getPort();
            listenPorts.add(port);
            dialPorts.add(hasProxies ? startProxy(port) : port);
        }
    }

    public int listenPort(int member) {
        return listenPorts.get(member);
    }

    public List<Integer> dialPorts() {
        return List.copyOf(dialPorts);
    }

    public void setRoundTrip(Duration roundTrip) {
        oneWayNanos = roundTrip.toNanos() / 2;
    }

    private int startProxy(int target) {
        SocketServer proxy = SocketServer.bind(0);
        proxies.add(proxy);
        proxy.start(client -> {
            Socket server = connect(target);
            proxy.fork(server, same -> forward(proxy, server, client));
            forward(proxy, client, server);
        });
        return proxy.url().getPort();
    }

    private Socket connect(int port) throws IOException {
        try {
            return new Socket(InetAddress.getLoopbackAddress(), port);
        } catch (IOException refused) {
            parkUntil(System.nanoTime() + 2 * oneWayNanos);
            throw refused;
        }
    }

    private void forward(SocketServer proxy, Socket from, Socket to) throws IOException {
        BlockingQueue<Segment> wire = new LinkedBlockingQueue<>();
        try {
            InputStream in = from.getInputStream();
            proxy.fork(to, same -> deliver(wire, to));
            byte[] buffer = new byte[BUFFER_BYTES];
            for (int length = in.read(buffer); length > 0; length = in.read(buffer)) {
                wire.add(new Segment(System.nanoTime() + oneWayNanos, Arrays.copyOf(buffer, length)));
            }
        } finally {
            wire.add(new Segment(System.nanoTime() + oneWayNanos, new byte[0]));
        }
    }

    private static void deliver(BlockingQueue<Segment> wire, Socket to) throws IOException, InterruptedException {
        try (to) {
            Segment next;
            do {
                next = wire.take();
                parkUntil(next.arrivalNanos);
                to.getOutputStream().write(next.bytes);
            } while (next.bytes.length > 0);
        }
    }

    /** Waits more precisely than {@link Thread#sleep}, which rounds to milliseconds. */
    public static void parkUntil(long nanos) {
        for (long left = nanos - System.nanoTime(); left > 0; left = nanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    @Override
    public void close() {
        proxies.forEach(SocketServer::close);
    }
}
