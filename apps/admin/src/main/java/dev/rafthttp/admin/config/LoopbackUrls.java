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
 * Finds URLs for members that run on this machine only. Their ports are below the range that systems use for outgoing
 * connections. Otherwise, such a connection could have a member's port when the member comes back.
 */
public final class LoopbackUrls {
    private static final int FIRST = 14_000;
    private static final int COUNT = 6_000;

    private LoopbackUrls() {}

    /**
     * Finds URLs at which no process listens.
     *
     * @return {@code count} different ones, {@code http://127.0.0.1:PORT}
     * @throws IllegalStateException if there are not enough
     */
    public static List<URI> free(int count) {
        List<URI> free = new ArrayList<>();
        int start = ThreadLocalRandom.current().nextInt(COUNT);
        for (int tries = 0; tries < COUNT && free.size() < count; tries++) {
            int port = FIRST + (start + tries) % COUNT;
            if (claim(port)) {
                free.add(URI.create("http://127.0.0.1:" + port));
            }
        }
        if (free.size() < count) {
            throw new IllegalStateException("no " + count + " free ports from " + FIRST + " on");
        }
        return free;
    }

    /**
     * Takes a port for about a minute, so that no other search of any process finds it. A connection that is closed on
     * this side first leaves the port in the state TIME_WAIT. Only a server that sets SO_REUSEADDR can have it then, as
     * those of Java and Go do.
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
