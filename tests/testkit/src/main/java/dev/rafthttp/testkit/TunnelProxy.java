package dev.rafthttp.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/**
 * A forward proxy that supports only {@code CONNECT} and resolves every host to loopback. Uses two threads per tunnel.
 */
public final class TunnelProxy implements AutoCloseable {
    private static final Pattern STREAM = Pattern.compile("POST /raft/stream/(msgappv2|message|echo) ");

    private final SocketServer server = SocketServer.bind(0);
    private final Set<String> targets = ConcurrentHashMap.newKeySet();
    private final AtomicLong bytes = new AtomicLong();
    private volatile boolean blocksStreams;

    public TunnelProxy() {
        server.start(this::tunnel);
    }

    public URI url() {
        return server.url();
    }

    /** Returns the {@code host:port} of every tunnel opened so far. */
    public Set<String> targets() {
        return Set.copyOf(targets);
    }

    /** Returns the total number of bytes forwarded by all tunnels in both directions. */
    public long bytes() {
        return bytes.get();
    }

    /**
     * Makes the proxy close any tunnel that carries a push stream request. Non-streaming requests are still forwarded.
     */
    public void blockStreams() {
        blocksStreams = true;
    }

    private void tunnel(Socket client) throws IOException {
        try (client) {
            String[] request = RawConnection.readThrough(client.getInputStream(), "\r\n\r\n")
                    .split(" ", -1);
            if (!request[0].equals("CONNECT")) {
                return;
            }
            targets.add(request[1]);
            int port = Integer.parseInt(request[1].substring(request[1].lastIndexOf(':') + 1));
            try (Socket target = new Socket(InetAddress.getLoopbackAddress(), port)) {
                client.getOutputStream().write("HTTP/1.1 200 Connection established\r\n\r\n".getBytes(ISO_8859_1));
                server.fork(target, from -> copy(from, client));
                copy(client, target);
            }
        }
    }

    private void copy(Socket from, Socket to) throws IOException {
        byte[] buffer = new byte[16 << 10];
        try (from;
                to) {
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
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
