package dev.rafthttp.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/** A forward proxy that knows only {@code CONNECT}, and takes every host for loopback. Two threads per tunnel. */
public final class TunnelProxy implements AutoCloseable {
    private static final Pattern STREAM = Pattern.compile("POST /raft/stream/(msgappv2|message|echo) ");

    private final ServerSocket server;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Set<String> targets = ConcurrentHashMap.newKeySet();
    private final AtomicLong bytes = new AtomicLong();
    private volatile boolean blocksStreams;

    public TunnelProxy() {
        try {
            server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        threads.execute(this::accept);
    }

    public URI url() {
        return URI.create("http://127.0.0.1:" + server.getLocalPort());
    }

    /** The {@code host:port} of every tunnel so far. */
    public Set<String> targets() {
        return Set.copyOf(targets);
    }

    /** The TCP payload of all tunnels so far, in both directions. */
    public long bytes() {
        return bytes.get();
    }

    /** From now on a tunnel is closed at the request of a push stream. Finite requests pass. */
    public void blockStreams() {
        blocksStreams = true;
    }

    private void accept() {
        try {
            while (true) {
                Socket client = server.accept();
                sockets.add(client);
                threads.execute(() -> tunnel(client));
            }
        } catch (IOException closed) {
            threads.shutdown();
        }
    }

    private void tunnel(Socket client) {
        try (client) {
            String[] request = headers(client.getInputStream()).split(" ", -1);
            if (!request[0].equals("CONNECT")) {
                return;
            }
            targets.add(request[1]);
            int port = Integer.parseInt(request[1].substring(request[1].lastIndexOf(':') + 1));
            try (Socket target = new Socket(InetAddress.getLoopbackAddress(), port)) {
                client.getOutputStream().write("HTTP/1.1 200 Connection established\r\n\r\n".getBytes(ISO_8859_1));
                threads.execute(() -> copy(target, client));
                copy(client, target);
            }
        } catch (IOException ended) {
            // The client sees that its connection is closed.
        }
    }

    private static String headers(InputStream in) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            if (next < 0) {
                return "";
            }
            text.append((char) next);
        }
        return text.toString();
    }

    private void copy(Socket from, Socket to) {
        byte[] buffer = new byte[16 << 10];
        try (from;
                to) {
            to.setTcpNoDelay(true);
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                if (blocksStreams
                        && STREAM.matcher(new String(buffer, 0, length, ISO_8859_1))
                                .lookingAt()) {
                    return;
                }
                bytes.addAndGet(length);
                out.write(buffer, 0, length);
            }
        } catch (IOException ended) {
            // Both ends see that their connection is closed.
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
