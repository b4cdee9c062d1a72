package dev.rafthttp.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Addresses at which nobody listens. Within a process, no address is given out twice. The ports are below those that
 * systems use for outgoing connections. Otherwise an outgoing connection could take a port before a server listens
 * there.
 */
public final class FreeUrls {
    /**
     * The number of ports of a test runner. The build runs several at the same time, each with its own range of ports.
     */
    private static final int COUNT = 1_500;

    private static final int RUNNERS = 8;
    private static final int FIRST = 20_000 + COUNT * (Integer.getInteger("test.fork", 0) % RUNNERS);

    /** From anywhere, since other builds do the same. */
    private static final AtomicInteger NEXT = new AtomicInteger(new SecureRandom().nextInt(COUNT));

    private FreeUrls() {}

    /** The next one, {@code http://127.0.0.1:PORT}. */
    public static URI next() {
        for (int tries = 0; tries < COUNT; tries++) {
            int port = FIRST + NEXT.getAndIncrement() % COUNT;
            if (claim(port)) {
                return URI.create("http://127.0.0.1:" + port);
            }
        }
        throw new IllegalStateException("no port from " + FIRST + " to " + (FIRST + COUNT) + " is free");
    }

    /**
     * Takes a port for about a minute, so that no other search of any process finds it. A connection that is closed on this side first
     * leaves the port in the state TIME_WAIT. Only a server that sets SO_REUSEADDR can have it then, as those of Java and Go do.
     */
    static boolean claim(int port) {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket listener = new ServerSocket()) {
            listener.setReuseAddress(false);
            listener.bind(new InetSocketAddress(loopback, port), 1);
            listener.setReuseAddress(true);
            try (Socket client = new Socket(loopback, port);
                    Socket closedFirst = listener.accept()) {
                return closedFirst.isConnected() && client.isConnected();
            }
        } catch (IOException taken) {
            return false;
        }
    }
}
