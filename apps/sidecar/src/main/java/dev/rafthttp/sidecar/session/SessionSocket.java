package dev.rafthttp.sidecar.session;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import org.eclipse.jetty.util.IO;

/**
 * Either end of a blocking connection that carries an HTTP upgrade and then the frames of session.proto. One thread may
 * read while others write or close.
 */
public final class SessionSocket implements Closeable {
    private static final int MAX_HEADER_BYTES = 16 << 10;

    private final SocketChannel channel;
    private final InputStream in;
    private final OutputStream out;

    /** Creates a connection without TLS. */
    public SessionSocket(SocketChannel channel) {
        this(channel, Channels.newInputStream(unlocked(channel)), Channels.newOutputStream(unlocked(channel)));
    }

    /** @param tls a TLS socket that is layered over the channel */
    public SessionSocket(SocketChannel channel, Socket tls) throws IOException {
        this(channel, tls.getInputStream(), tls.getOutputStream());
    }

    private SessionSocket(SocketChannel channel, InputStream in, OutputStream out) {
        this.channel = channel;
        this.in = new BufferedInputStream(in);
        this.out = new BufferedOutputStream(out);
    }

    /** Hides the channel's type. On Java 17 its streams share a lock, so a blocked read would block writes. */
    private static ByteChannel unlocked(SocketChannel channel) {
        return new ByteChannel() {
            @Override
            public int read(ByteBuffer target) throws IOException {
                return channel.read(target);
            }

            @Override
            public int write(ByteBuffer source) throws IOException {
                return channel.write(source);
            }

            @Override
            public boolean isOpen() {
                return channel.isOpen();
            }

            @Override
            public void close() throws IOException {
                channel.close();
            }
        };
    }

    /** Reads the start line and the headers of an HTTP message. */
    public String readHeaders() throws IOException {
        StringBuilder headers = new StringBuilder();
        while (headers.indexOf("\r\n\r\n", headers.length() - 4) < 0) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException("connection closed");
            }
            if (headers.length() == MAX_HEADER_BYTES) {
                throw new ProtocolException("HTTP headers exceed the limit of " + MAX_HEADER_BYTES + " bytes");
            }
            headers.append((char) next);
        }
        return headers.toString();
    }

    /** Writes an HTTP start line, the upgrade headers and further headers, each of which ends with CRLF. */
    public synchronized void writeHeaders(String startLine, String headers) throws IOException {
        out.write((startLine + "\r\nConnection: Upgrade\r\nUpgrade: rafthttp-session\r\n" + headers + "\r\n")
                .getBytes(StandardCharsets.US_ASCII));
        out.flush();
    }

    /**
     * Reads the next frame.
     *
     * @throws EOFException if the other end has closed the connection
     */
    public <T> T read(Parser<T> parser) throws IOException {
        T frame = parser.parseDelimitedFrom(in);
        if (frame == null) {
            throw new EOFException("connection closed");
        }
        return frame;
    }

    public synchronized void write(MessageLite.Builder frame) throws IOException {
        frame.build().writeDelimitedTo(out);
        out.flush();
    }

    public boolean isOpen() {
        return channel.isOpen();
    }

    /** Closes the connection without blocking, which aborts reads and writes. */
    @Override
    public void close() {
        IO.close(channel);
    }
}
