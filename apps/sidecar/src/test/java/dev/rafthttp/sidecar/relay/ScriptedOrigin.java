package dev.rafthttp.sidecar.relay;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.jetty.util.IO;

/** Listens in place of a member, and answers as a test says. */
final class ScriptedOrigin implements AutoCloseable {
    private static final int SILENCE_MILLIS = 30_000;
    private static final int BACKLOG = 50;

    private final ServerSocket socket;
    private final List<SocketChannel> fillers = new ArrayList<>();

    ScriptedOrigin() {
        try {
            socket = new ServerSocket(0, BACKLOG, InetAddress.getLoopbackAddress());
            socket.setSoTimeout(SILENCE_MILLIS);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    URI url() {
        return URI.create("http://127.0.0.1:" + socket.getLocalPort());
    }

    /** The next connection to it, but for those on which a relay probes its members every few seconds: they get their answer. */
    RawConnection accept() {
        // More probes than come within the time for which one connection is waited for.
        for (int probes = 0; probes < 20; probes++) {
            RawConnection next = new RawConnection(acceptSocket());
            if (!next.beginsWith("GET /raft/probing")) {
                return next;
            }
            next.head();
            next.send("HTTP/1.1 200 OK\nConnection: close\nContent-Length: 0\n\n");
            next.close();
        }
        throw new IllegalStateException("only probes came to " + url());
    }

    /** From now on the system ignores new connections, as if their packets were lost. */
    void fillBacklog() throws IOException {
        while (fillers.size() < 2 * BACKLOG) {
            SocketChannel filler = SocketChannel.open();
            fillers.add(filler);
            filler.configureBlocking(false);
            filler.connect(socket.getLocalSocketAddress());
        }
    }

    private Socket acceptSocket() {
        try {
            return socket.accept();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        fillers.forEach(IO::close);
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
