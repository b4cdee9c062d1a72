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
 * Allocates unused loopback addresses, never returning the same address twice in a process. The ports are below the
 * ephemeral range, so outgoing connections cannot occupy them.
 */
public final class FreeUrls {
    /** The number of ports reserved for each forked test JVM. The JVMs run in parallel, so each needs its own range. */
    private static final int COUNT = 1_500;

    private static final int RUNNERS = 8;
    private static final int FIRST = 20_000 + COUNT * (Integer.getInteger("test.fork", 0) % RUNNERS);

    /** The next port offset. Starts at a random value to avoid collisions with concurrent builds. */
    private static final AtomicInteger NEXT = new AtomicInteger(new SecureRandom().nextInt(COUNT));

    private FreeUrls() {}

    /** Returns an unused address of the form {@code http://127.0.0.1:PORT}. */
    public static URI next() {
        for (int tries = 0; tries < COUNT; tries++) {
            int port = FIRST + NEXT.getAndIncrement() % COUNT;
            if (claim(port) && isReleased(port)) {
                return URI.create("http://127.0.0.1:" + port);
            }
        }
        throw new IllegalStateException("no free port between " + FIRST + " and " + (FIRST + COUNT));
    }

    /**
     * Prevents other processes from allocating a port for about a minute by leaving a connection in TIME_WAIT. During
     * that time, only sockets with SO_REUSEADDR can bind the port. Java and Go servers set that option.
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
        } catch (IOException e) {
            return false;
        }
    }

    /** A child process that another thread is starting briefly inherits the claim's listener, and keeps it open. */
    private static boolean isReleased(int port) {
        try (Socket probe = new Socket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }
}
