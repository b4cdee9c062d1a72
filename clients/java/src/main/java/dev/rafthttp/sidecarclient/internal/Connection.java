package dev.rafthttp.sidecarclient.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.internal.net.SelfConnection;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.session.FetchSnapshot;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.session.Welcome;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's side of a blocking connection to a sidecar. After {@link #open}, one thread may read while another writes.
 * It has no timeouts of its own: any thread may call {@link #close}, which makes blocked calls fail.
 */
public final class Connection implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

    /** For a session. Small, because a heartbeat cannot overtake data in a socket buffer. */
    private static final int SOCKET_BUFFER_BYTES = 128 << 10;

    /** For a session. Also limits each system call, for which the JDK retains a direct buffer of that size. */
    private static final int SESSION_BUFFER_BYTES = 64 << 10;

    /** For a transfer. It only has to hold small frames, because a chunk bypasses it. */
    private static final int TRANSFER_BUFFER_BYTES = 1 << 10;

    /** The size of a snapshot chunk, and the limit of a transfer's system calls. */
    public static final int CHUNK_BYTES = 128 << 10;

    /** The size limit of a frame, to which a session adds the limit for messages; see rule 11 of the protocol. */
    private static final int BASE_FRAME_BYTES = 2 << 20;

    /** No sidecar has a higher size limit. */
    private static final long MAX_MESSAGE_BYTES = 512 << 20;

    private static final int MAX_RESPONSE_BYTES = 8 << 10;
    private static final Pattern CONTENT_LENGTH = Pattern.compile("(?im)^content-length: *(\\d{1,3})$");

    private final Endpoint endpoint;
    private final Function<Goodbye, IOException> goodbyes;
    private final boolean isSession;
    private final int maxCallBytes;
    private final InputStream in;
    private final CodedOutputStream out;
    private volatile @Nullable SocketChannel channel;
    private volatile @Nullable SSLSocket tls;
    private volatile long maxFrameBytes = BASE_FRAME_BYTES;
    private volatile boolean isClosed;
    private volatile boolean isReading;
    private volatile long readStartNanos;

    private Connection(Endpoint endpoint, Function<Goodbye, IOException> goodbyes, boolean isSession) {
        this.endpoint = endpoint;
        this.goodbyes = goodbyes;
        this.isSession = isSession;
        maxCallBytes = isSession ? SESSION_BUFFER_BYTES : CHUNK_BYTES;
        int bufferBytes = isSession ? SESSION_BUFFER_BYTES : TRANSFER_BUFFER_BYTES;
        in = new BufferedInputStream(new Input(), bufferBytes);
        out = CodedOutputStream.newInstance(new Output(), bufferBytes);
    }

    /**
     * Returns a connection for a session.
     *
     * @param goodbyes returns or throws the failure for a goodbye that arrives instead of an expected frame
     */
    public static Connection forSession(Endpoint endpoint, Function<Goodbye, IOException> goodbyes) {
        return new Connection(endpoint, goodbyes, true);
    }

    /** Returns a connection for one snapshot. The operating system sizes its socket buffers. */
    public static Connection forTransfer(Endpoint endpoint, Function<Goodbye, IOException> goodbyes) {
        return new Connection(endpoint, goodbyes, false);
    }

    /** Connects and upgrades to the session protocol. */
    public void open() throws IOException {
        connect();
        if (endpoint.url().getScheme().equals("https")) {
            startTls();
        }
        out.writeRawBytes(endpoint.upgradeRequest().getBytes(UTF_8));
        out.flush();
        StringBuilder headers = new StringBuilder();
        while (headers.indexOf("\r\n\r\n", headers.length() - 4) < 0) {
            headers.append((char) in.read());
            if (headers.length() > MAX_RESPONSE_BYTES || (headers.length() == 5 && headers.indexOf("HTTP/") != 0)) {
                throw new ProtocolException("the response is not HTTP; check the address and whether it needs https");
            }
        }
        if (headers.indexOf("HTTP/1.1 101") != 0) {
            Matcher length = CONTENT_LENGTH.matcher(headers);
            byte[] body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
            throw new ProtocolException("upgrade rejected with " + headers.substring(0, headers.indexOf("\r\n")) + " "
                    + new String(body, UTF_8).strip());
        }
    }

    private void connect() throws IOException {
        IOException failure = null;
        for (SocketAddress address : endpoint.resolve()) {
            boolean isTcp = address instanceof InetSocketAddress;
            SocketChannel socket = isTcp ? SocketChannel.open() : SocketChannel.open(StandardProtocolFamily.UNIX);
            channel = socket;
            try {
                if (isClosed) {
                    throw new ClosedChannelException();
                }
                if (isSession) {
                    socket.setOption(StandardSocketOptions.SO_SNDBUF, SOCKET_BUFFER_BYTES);
                    socket.setOption(StandardSocketOptions.SO_RCVBUF, SOCKET_BUFFER_BYTES);
                }
                if (isTcp) {
                    socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
                }
                socket.connect(address);
                SelfConnection.finishConnect(socket);
                return;
            } catch (IOException e) {
                socket.close();
                if (!isTcp && e instanceof BindException) {
                    // The JDK reports EACCES this way.
                    throw new IOException(
                            "permission denied; run the node as the sidecar's user, or set the sidecar's --node-socket-mode",
                            e);
                }
                if (failure == null) {
                    failure = e;
                }
            }
        }
        throw Objects.requireNonNull(failure);
    }

    private void startTls() throws IOException {
        UrlHost host = UrlHost.of(endpoint.url());
        SSLSocketFactory factory = endpoint.tls() == null
                ? (SSLSocketFactory) SSLSocketFactory.getDefault()
                : endpoint.tls().load().getSocketFactory();
        SSLSocket socket = (SSLSocket) factory.createSocket(channel().socket(), host.name(), host.port(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        tls = socket;
    }

    /** Buffers a frame until {@link #flush}. */
    public void write(FromNode frame) throws IOException {
        out.writeMessageNoTag(frame);
    }

    public void flush() throws IOException {
        out.flush();
    }

    public void writeAndFlush(FromNode.Builder frame) throws IOException {
        write(frame.build());
        flush();
    }

    public void shutdownOutput() throws IOException {
        SSLSocket secure = tls;
        if (secure == null) {
            channel().shutdownOutput();
        } else {
            secure.shutdownOutput();
        }
    }

    /** Raises the frame limit by the size limit for messages. */
    public void allowMessages(Welcome welcome) {
        maxFrameBytes = BASE_FRAME_BYTES + maxMessageBytes(welcome);
    }

    public static long maxMessageBytes(Welcome welcome) {
        return Frames.atMost(welcome.getMaxMessageBytes(), MAX_MESSAGE_BYTES);
    }

    /** Opens this connection, and requests the data of a snapshot that was offered in a session. */
    public SnapshotChunks fetch(Welcome session, SnapshotOffer offer) throws IOException {
        open();
        writeAndFlush(FromNode.newBuilder()
                .setFetchSnapshot(FetchSnapshot.newBuilder()
                        .setSession(session.getSession())
                        .setId(offer.getId())));
        return new SnapshotChunks(this, Frames.atMost(offer.getSize(), Long.MAX_VALUE));
    }

    /** Reads up to the next frame of one of the given kinds, and fails at a goodbye. */
    public ToNode expect(ToNode.FrameCase... kinds) throws IOException {
        while (true) {
            ToNode frame = read();
            if (frame.hasGoodbye()) {
                throw goodbyes.apply(frame.getGoodbye());
            }
            if (Set.of(kinds).contains(frame.getFrameCase())) {
                return frame;
            }
        }
    }

    /** Reads the next frame, whose {@code bytes} fields share one array. */
    public ToNode read() throws IOException {
        long size = readLength();
        if (Long.compareUnsigned(size, maxFrameBytes) > 0) {
            throw new ProtocolException("frame of " + Long.toUnsignedString(size) + " bytes exceeds the limit of "
                    + maxFrameBytes + " bytes");
        }
        byte[] bytes = new byte[(int) size];
        in.readNBytes(bytes, 0, bytes.length);
        CodedInputStream frame = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
        frame.enableAliasing(true);
        return ToNode.parseFrom(frame);
    }

    /** Reads a varint. Protobuf's own method for streams discards the bits above 32. */
    private long readLength() throws IOException {
        long length = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            long next = in.read();
            if (shift == Long.SIZE - 1 && next > 1) {
                break;
            }
            length |= (next & 0x7f) << shift;
            if (next < 0x80) {
                return length;
            }
        }
        throw new ProtocolException("invalid frame length");
    }

    /** Discards input until the connection ends, and then throws. */
    public void discardInput() throws IOException {
        in.transferTo(OutputStream.nullOutputStream());
    }

    /** Returns how long the current read has waited for a byte, or 0 if no thread is reading. */
    public long silentNanos() {
        return isReading ? System.nanoTime() - readStartNanos : 0;
    }

    /** Closes the channel beneath TLS, because closing an SSLSocket waits for a blocked write. */
    @Override
    public void close() {
        isClosed = true;
        SocketChannel socket = channel;
        try {
            if (socket != null) {
                socket.close();
            }
        } catch (IOException e) {
            LOG.warn("failed to close a connection to the sidecar at {}", endpoint.url(), e);
        }
    }

    private SocketChannel channel() {
        return Objects.requireNonNull(channel);
    }

    // The streams of java.nio.channels.Channels share a lock on Java 17, so a blocked read would block writes.

    /** Throws at the end of the stream, which the protocol never expects. */
    private final class Input extends BulkInputStream {
        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            SSLSocket secure = tls;
            readStartNanos = System.nanoTime();
            isReading = true;
            int count = secure == null
                    ? channel().read(ByteBuffer.wrap(bytes, offset, Math.min(length, maxCallBytes)))
                    : secure.getInputStream().read(bytes, offset, length);
            isReading = false;
            if (count < 0) {
                throw new EOFException("the sidecar closed the connection");
            }
            return count;
        }
    }

    private final class Output extends OutputStream {
        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            SSLSocket secure = tls;
            if (secure != null) {
                secure.getOutputStream().write(bytes, offset, length);
                return;
            }
            for (int done = 0; done < length; ) {
                done += channel().write(ByteBuffer.wrap(bytes, offset + done, Math.min(length - done, maxCallBytes)));
            }
        }
    }

    /** A stream that implements only the array form of {@code read}. */
    abstract static class BulkInputStream extends InputStream {
        @Override
        public abstract int read(byte[] bytes, int offset, int length) throws IOException;

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }
    }
}
