package dev.rafthttp.internal.client;

import dev.rafthttp.Lane;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MessageDecoder;
import dev.rafthttp.internal.codec.MsgAppV2Decoder;
import dev.rafthttp.raftpb.Message;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The receiving end of a push stream. Decodes frames and acknowledges each chunk until {@link #beSilent} is called.
 * Reads happen on the connection's thread; the other methods are for the test thread.
 */
final class ScriptedStream {
    static final String CONTINUE = "HTTP/1.1 100 Continue\r\n\r\n";
    static final String ACCEPTED = "HTTP/1.1 200 OK\r\nContent-Type: application/octet-stream\r\n"
            + "X-Etcd-Cluster-ID: c1\r\nX-Server-Version: 3.6.0\r\nTransfer-Encoding: chunked\r\n\r\n";

    static final String ACCEPTED_WITH_FULL_ACKS =
            ACCEPTED.replace("\r\n\r\n", "\r\nX-Rafthttp-Extensions: full-acks\r\n\r\n");

    private final boolean hasFullAcks;
    private final InputStream in;
    private final OutputStream out;
    private final FrameDecoder decoder;
    private final List<Message> messages = new CopyOnWriteArrayList<>();
    private final AtomicInteger linkHeartbeats = new AtomicInteger();
    private volatile boolean silent;
    private volatile boolean over;

    // Guarded by this.
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    ScriptedStream(Lane lane, InputStream in, OutputStream out, boolean hasFullAcks) {
        this.hasFullAcks = hasFullAcks;
        this.in = in;
        this.out = out;
        this.decoder = lane == Lane.MSGAPP
                ? new MsgAppV2Decoder(Transports.REMOTE.value(), Transports.LOCAL.value(), FrameLimits.DEFAULT)
                : new MessageDecoder(FrameLimits.DEFAULT);
    }

    /** Accepts the stream and reads until it ends. */
    void serve() throws IOException {
        try {
            read();
        } finally {
            over = true;
        }
    }

    boolean isOver() {
        return over;
    }

    private void read() throws IOException {
        synchronized (this) {
            out.write(ReceivedHeaders.ascii(CONTINUE + (hasFullAcks ? ACCEPTED_WITH_FULL_ACKS : ACCEPTED)));
        }
        for (byte[] chunk = ReceivedHeaders.readChunk(in); chunk != null; chunk = ReceivedHeaders.readChunk(in)) {
            synchronized (this) {
                bytes.writeBytes(chunk);
            }
            decoder.decode(ByteBuffer.wrap(chunk), new FrameDecoder.FrameSink() {
                @Override
                public boolean message(Message message, int encodedBytes) {
                    messages.add(message);
                    return true;
                }

                @Override
                public void linkHeartbeat() {
                    linkHeartbeats.incrementAndGet();
                }
            });
            if (!silent) {
                acknowledge(messages.size());
            }
        }
    }

    /** Disables automatic acknowledgements. */
    void beSilent() {
        silent = true;
    }

    /** Acknowledges a cumulative total of delivered messages. */
    void acknowledge(long total) throws IOException {
        ByteBuffer ack = ByteBuffer.allocate((hasFullAcks ? 3 : 1) * Long.BYTES).putLong(total);
        if (hasFullAcks) {
            ack.putLong(0).putLong(linkHeartbeats.get());
        }
        respond(ack.array());
    }

    /** Writes the bytes to the response as one chunk. */
    synchronized void respond(byte... data) throws IOException {
        ByteArrayOutputStream chunk = new ByteArrayOutputStream();
        chunk.writeBytes(ReceivedHeaders.ascii(Integer.toHexString(data.length) + "\r\n"));
        chunk.writeBytes(data);
        chunk.writeBytes(ReceivedHeaders.ascii("\r\n"));
        out.write(chunk.toByteArray());
    }

    /** Writes the terminating chunk and leaves the connection open. */
    synchronized void end() throws IOException {
        silent = true;
        out.write(ReceivedHeaders.ascii("0\r\n\r\n"));
    }

    /** Returns the messages decoded so far. */
    List<Message> messages() {
        return messages;
    }

    int linkHeartbeats() {
        return linkHeartbeats.get();
    }

    /** Returns the raw body received so far. */
    synchronized byte[] bytes() {
        return bytes.toByteArray();
    }
}
