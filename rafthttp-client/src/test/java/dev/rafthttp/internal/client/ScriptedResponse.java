package dev.rafthttp.internal.client;

import dev.rafthttp.Lane;
import dev.rafthttp.fixture.StreamBodies;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.codec.MsgAppV2Encoder;
import dev.rafthttp.raftpb.Message;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/**
 * The writing end of a stream in etcd's dialect: the chunked response to a {@code GET}. The test thread writes, while
 * the connection's thread waits in {@link #awaitEnd}.
 */
final class ScriptedResponse {
    /** The response headers of an accepted stream, as captured from etcd 3.4.23. */
    static final String ACCEPTED = "HTTP/1.1 200 OK\r\nX-Etcd-Cluster-Id: c1\r\nX-Server-Version: 3.4.23\r\n"
            + "Date: Wed, 25 Nov 2026 01:21:40 GMT\r\nTransfer-Encoding: chunked\r\n\r\n";

    private final InputStream in;
    private final OutputStream out;
    private volatile boolean closed;

    /** @param in the connection's input, which must support {@code mark} */
    ScriptedResponse(InputStream in, OutputStream out) {
        this.in = in;
        this.out = out;
    }

    void accept() throws IOException {
        out.write(ReceivedHeaders.ascii(ACCEPTED));
    }

    /** Sends the response headers and the data in a single write, so that the reader can receive them together. */
    void acceptWith(byte... data) throws IOException {
        sendRaw(concatenate(ReceivedHeaders.ascii(ACCEPTED), chunk(data)));
    }

    /** Blocks until the reader disconnects or sends another request on this connection. */
    void awaitEnd() throws IOException {
        try {
            in.mark(1);
            if (in.read() >= 0) {
                in.reset();
            }
        } finally {
            closed = true;
        }
    }

    /** Returns whether the reader has disconnected or sent another request. */
    boolean isClosed() {
        return closed;
    }

    /** Writes bytes as one chunk. */
    void send(byte... data) throws IOException {
        sendRaw(chunk(data));
    }

    private static byte[] chunk(byte... data) {
        return concatenate(
                ReceivedHeaders.ascii(Integer.toHexString(data.length) + "\r\n"), data, ReceivedHeaders.ascii("\r\n"));
    }

    private static byte[] concatenate(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }

    /** Writes bytes without chunk framing. */
    void sendRaw(byte... bytes) throws IOException {
        out.write(bytes);
    }

    /** Writes the terminating chunk and leaves the connection open. */
    void end() throws IOException {
        sendRaw(ReceivedHeaders.ascii("0\r\n\r\n"));
    }

    /** Encodes the messages as the first frames of a new stream from the peer. */
    static byte[] frames(Lane lane, List<Message> messages) {
        FrameEncoder encoder = lane == Lane.MSGAPP
                ? new MsgAppV2Encoder(Transports.REMOTE.value(), Transports.LOCAL.value(), FrameLimits.DEFAULT)
                : new MessageEncoder();
        FrameBuffer buffer = new FrameBuffer();
        messages.forEach(message -> encoder.encode(message, buffer));
        return StreamBodies.bytes(buffer);
    }

    static byte[] linkHeartbeat(Lane lane) {
        FrameBuffer buffer = new FrameBuffer();
        FrameEncoder encoder = lane == Lane.MSGAPP
                ? new MsgAppV2Encoder(Transports.REMOTE.value(), Transports.LOCAL.value(), FrameLimits.DEFAULT)
                : new MessageEncoder();
        encoder.encodeLinkHeartbeat(buffer);
        return StreamBodies.bytes(buffer);
    }
}
