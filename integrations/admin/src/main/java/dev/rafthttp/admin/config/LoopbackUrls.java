package dev.rafthttp.admin.config;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates loopback URLs for local clusters. The ports are below the ephemeral range, so an outgoing connection cannot
 * occupy a member's port while the member restarts.
 */
public final class LoopbackUrls {
    private static final int FIRST = 14_000;
    private static final int COUNT = 6_000;

    private LoopbackUrls() {}

    /**
     * Finds unused loopback ports.
     *
     * @return {@code count} distinct URLs of the form {@code http://127.0.0.1:PORT}
     * @throws IllegalStateException if too few ports are free
     */
    public static List<URI> free(int count) {
        List<URI> free = new ArrayList<>();
        int start = ThreadLocalRandom.current().nextInt(COUNT);
        for (int tries = 0; tries < COUNT && free.size() < count; tries++) {
            int port = FIRST + (start + tries) % COUNT;
            if (claim(port) && isReleased(port)) {
                free.add(URI.create("http://127.0.0.1:" + port));
            }
        }
        if (free.size() < count) {
            throw new IllegalStateException(
                    "cannot find " + count + " free ports in the range " + FIRST + "-" + (FIRST + COUNT - 1));
        }
        return free;
    }

    /**
     * Reserves a port for about a minute, so that concurrent searches in other processes skip it. Closing the server
     * side of a connection first leaves the port in TIME_WAIT, where only sockets with SO_REUSEADDR can bind it. Java
     * and Go servers set that option.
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
        } catch (IOException inUse) {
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
