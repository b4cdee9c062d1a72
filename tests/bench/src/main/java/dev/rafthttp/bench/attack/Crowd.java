package dev.rafthttp.bench.attack;

import dev.rafthttp.bench.attack.Attack.Attacker;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Holds many connections open. Those that the victim closes are opened again. One thread serves all of them. */
final class Crowd implements Attacker {
    private static final long SECOND_MILLIS = 1_000;
    private static final long OFTEN_MILLIS = 50;
    private static final int SMALL_BUFFER_BYTES = 4 << 10;

    private final InetSocketAddress address;
    private final List<byte[]> first;
    private final byte[] next;
    private final long roundMillis;
    private final boolean isDeaf;
    private final @Nullable SocketChannel[] connections;
    private final ByteBuffer ignored = ByteBuffer.allocate(SMALL_BUFFER_BYTES);

    /**
     * @param first what each connection sends when it is open
     * @param next what each sends in every round
     * @param isDeaf whether they read nothing
     */
    private Crowd(URI url, List<byte[]> first, byte[] next, long roundMillis, boolean isDeaf) {
        this.address = new InetSocketAddress(url.getHost(), url.getPort());
        this.first = first;
        this.next = next;
        this.roundMillis = roundMillis;
        this.isDeaf = isDeaf;
        this.connections = new @Nullable SocketChannel[first.size()];
    }

    static Crowd everySecond(URI url, List<byte[]> first, byte[] next) {
        return new Crowd(url, first, next, SECOND_MILLIS, false);
    }

    static Crowd often(URI url, List<byte[]> first) {
        return new Crowd(url, first, Requests.NOTHING, OFTEN_MILLIS, false);
    }

    static Crowd deaf(URI url, List<byte[]> first) {
        return new Crowd(url, first, Requests.NOTHING, SECOND_MILLIS, true);
    }

    @Override
    public void run() throws InterruptedException {
        while (true) {
            for (int i = 0; i < connections.length; i++) {
                connections[i] = attend(connections[i], first.get(i));
            }
            Thread.sleep(roundMillis);
        }
    }

    /** Opens a connection, or goes on with one. Returns null if it has been closed. */
    private @Nullable SocketChannel attend(@Nullable SocketChannel connection, byte[] begin) {
        try {
            if (connection == null) {
                return open(begin);
            }
            if (!isDeaf && connection.read(ignored.clear()) < 0) {
                connection.close();
                return null;
            }
            connection.write(ByteBuffer.wrap(next));
            return connection;
        } catch (IOException refused) {
            // The next round tries again.
            return null;
        }
    }

    private SocketChannel open(byte[] begin) throws IOException {
        SocketChannel connection = SocketChannel.open();
        connection.setOption(StandardSocketOptions.SO_RCVBUF, SMALL_BUFFER_BYTES);
        connection.connect(address);
        connection.write(ByteBuffer.wrap(begin));
        connection.configureBlocking(false);
        return connection;
    }
}
