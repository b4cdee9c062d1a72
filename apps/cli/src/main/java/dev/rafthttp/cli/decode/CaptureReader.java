package dev.rafthttp.cli.decode;

import dev.rafthttp.CorruptFrameException;
import dev.rafthttp.Envelope;
import dev.rafthttp.FrameTooLargeException;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * Reads a captured body from its first byte to its last. It never holds more than one frame in memory. Belongs to one
 * thread.
 */
final class CaptureReader implements FrameDecoder.FrameSink {
    private static final int BUFFER_BYTES = 64 << 10;

    private final InputStream in;
    private final FrameDecoder decoder;

    /** Takes the bytes of the body: {@link #decoder}, or a decoder of blocks around it. */
    private final FrameDecoder outer;

    private final Printer printer;

    // The members at the ends of the stream, which frames of groups leave out; 0 if they are not known.
    private final long writer;
    private final long reader;

    /** The offset of the next frame to be printed. */
    private long frameStart;

    /** The type of the last message. */
    private MessageType type = MessageType.MsgHup;

    /** Prints what is read. */
    interface Printer {
        /**
         * Prints a message.
         *
         * @param offset the offset of its frame
         * @param bytes the size of its frame
         */
        void message(long offset, Routed routed, long bytes);

        /** Prints a link heartbeat. */
        void linkHeartbeat(long offset, long bytes);

        /** Prints the size of the snapshot data that follows a snapshot's message. */
        void snapshotData(long offset, long bytes);

        /** Writes out what has been printed so far, and tells whether anybody still reads it. */
        boolean isRead();
    }

    CaptureReader(InputStream in, FrameDecoder decoder, Printer printer) {
        this(in, decoder, decoder, printer, 0, 0);
    }

    CaptureReader(InputStream in, FrameDecoder outer, FrameDecoder decoder, Printer printer, long writer, long reader) {
        this.writer = writer;
        this.reader = reader;
        this.in = in;
        this.outer = outer;
        this.decoder = decoder;
        this.printer = printer;
    }

    /**
     * Reads a stream of frames to its end, or until nobody reads what is printed.
     *
     * @throws CorruptFrameException if the bytes are not frames
     * @throws FrameTooLargeException if a frame announces a size above the limit
     */
    void readFrames() throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
            ByteBuffer piece = ByteBuffer.wrap(buffer, 0, read);
            do {
                outer.decode(piece, this);
            } while (outer.hasYielded());
            if (!printer.isRead()) {
                return;
            }
        }
        failUnlessWhole();
    }

    /**
     * Reads one message, and counts the bytes of the snapshot data that follows it.
     *
     * @throws CorruptFrameException as {@link #readFrames}
     * @throws FrameTooLargeException as {@link #readFrames}
     */
    void readSnapshot() throws IOException {
        FirstFrame.read(in, decoder, this);
        if (frameStart == 0) {
            throw new CorruptFrameException(decoder.offset(), "the capture ends within the snapshot's message");
        }
        if (type != MessageType.MsgSnap) {
            throw new CorruptFrameException(
                    0, "a snapshot begins with a MsgSnap, and this capture with another message");
        }
        if (!printer.isRead()) {
            return;
        }
        byte[] buffer = new byte[BUFFER_BYTES];
        long snapshotData = 0;
        for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
            snapshotData += read;
        }
        printer.snapshotData(frameStart, snapshotData);
    }

    private void failUnlessWhole() {
        if (!decoder.isAtFrameBoundary()) {
            throw new CorruptFrameException(
                    decoder.offset(), "the capture ends within the frame that begins at offset " + frameStart);
        }
        if (!outer.isAtFrameBoundary()) {
            throw new CorruptFrameException(outer.offset(), "the capture ends within a block");
        }
    }

    @Override
    public boolean message(Message message, int encodedBytes) {
        return print(Routed.of(message));
    }

    /** Of the heartbeats that one frame repeats, the first has its bytes, and the others have 0. */
    @Override
    public boolean envelope(Envelope envelope, int encodedBytes) {
        return print(new Routed(envelope.group(), writer, reader, envelope.message()));
    }

    private boolean print(Routed routed) {
        type = routed.message().getType();
        printer.message(frameStart, routed, decoder.offset() - frameStart);
        frameStart = decoder.offset();
        return true;
    }

    @Override
    public void linkHeartbeat() {
        printer.linkHeartbeat(frameStart, decoder.offset() - frameStart);
        frameStart = decoder.offset();
    }
}
