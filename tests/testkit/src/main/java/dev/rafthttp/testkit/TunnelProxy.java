package dev.rafthttp.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** A forward proxy that supports only {@code CONNECT} and resolves every host to loopback. */
public final class TunnelProxy implements AutoCloseable {
    private static final Pattern STREAM = Pattern.compile("POST /raft/stream/(msgappv2|message|echo) ");

    private final Set<String> targets = ConcurrentHashMap.newKeySet();
    private final TcpProxy tcp = new TcpProxy(SocketServer.bind(0), this::readTarget, this::tunnel);
    private volatile boolean blocksStreams;

    public URI url() {
        return tcp.url();
    }

    /** Returns the {@code host:port} of every tunnel opened so far. */
    public Set<String> targets() {
        return Set.copyOf(targets);
    }

    /** Returns the total number of bytes forwarded by all tunnels in both directions. */
    public long bytes() {
        return tcp.bytes();
    }

    /**
     * Makes the proxy close any tunnel that carries a push stream request. Non-streaming requests are still forwarded.
     */
    public void blockStreams() {
        blocksStreams = true;
    }

    private URI readTarget(Socket client) throws IOException {
        String[] request =
                RawConnection.readThrough(client.getInputStream(), "\r\n\r\n").split(" ", -1);
        if (!request[0].equals("CONNECT")) {
            throw new IOException("unsupported method " + request[0]);
        }
        targets.add(request[1]);
        return URI.create("http://127.0.0.1" + request[1].substring(request[1].lastIndexOf(':')));
    }

    private void tunnel(InputStream in, OutputStream server, OutputStream client) throws IOException {
        client.write("HTTP/1.1 200 Connection established\r\n\r\n".getBytes(ISO_8859_1));
        TcpProxy.copy(in, new FilterOutputStream(server) {
            @Override
            public void write(byte[] data, int offset, int length) throws IOException {
                if (blocksStreams
                        && STREAM.matcher(new String(data, offset, length, ISO_8859_1))
                                .lookingAt()) {
                    throw new IOException("streams are blocked");
                }
                out.write(data, offset, length);
            }
        });
    }

    @Override
    public void close() {
        tcp.close();
    }
}
