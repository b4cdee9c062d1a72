package dev.rafthttp.sidecar;

import dev.rafthttp.ClusterId;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.session.SessionApi;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/**
 * The warm-up's blocking connection to a temporary sidecar. It trusts that sidecar, so it needs none of a client's
 * limits. Confined to one thread.
 */
final class WarmUpSession {
    private final InputStream in;
    private final OutputStream out;

    WarmUpSession(SocketChannel channel) {
        in = new BufferedInputStream(Channels.newInputStream(channel));
        out = Channels.newOutputStream(channel);
    }

    /** Requests the upgrade, and skips the headers of the response. */
    void upgrade(ClusterId password) throws IOException {
        out.write(("GET " + SessionApi.PATH + " HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: rafthttp-session\r\n"
                        + "Host: localhost\r\n" + Protocol.CLUSTER_ID + ": " + password + "\r\n\r\n")
                .getBytes(StandardCharsets.US_ASCII));
        StringBuilder headers = new StringBuilder();
        while (headers.indexOf("\r\n\r\n", headers.length() - 4) < 0) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException("connection closed");
            }
            headers.append((char) next);
        }
    }

    ToNode read() throws IOException {
        ToNode frame = ToNode.parseDelimitedFrom(in);
        if (frame == null) {
            throw new EOFException("connection closed");
        }
        return frame;
    }

    void write(FromNode.Builder frame) throws IOException {
        frame.build().writeDelimitedTo(out);
    }
}
