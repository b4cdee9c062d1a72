package dev.rafthttp.cli.trace;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * The text of a trace, which may be compressed. Where compressed data is cut or damaged, the text ends, so that all before that place
 * is read first. Then {@link #isWhole} tells what is wrong. Belongs to one thread.
 */
final class TraceText extends InputStream {
    private static final int GZIP_MAGIC = 0x1f;
    private static final int BUFFER_BYTES = 512;

    private final Counted file;
    private @Nullable Gzip gzip;
    private boolean isCut;
    private @Nullable ZipException damage;

    /** Counts the bytes of the file. */
    private static final class Counted extends FilterInputStream {
        private long bytes;

        Counted(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            int value = in.read();
            bytes += value < 0 ? 0 : 1;
            return value;
        }

        @Override
        public int read(byte[] some, int offset, int length) throws IOException {
            int read = in.read(some, offset, length);
            bytes += Math.max(read, 0);
            return read;
        }
    }

    private static final class Gzip extends GZIPInputStream {
        Gzip(InputStream in) throws IOException {
            super(in, BUFFER_BYTES);
        }

        /** How many bytes were taken from the file, and not needed yet. */
        int unused() {
            return inf.getRemaining();
        }
    }

    TraceText(InputStream trace) throws IOException {
        InputStream buffered = new BufferedInputStream(trace);
        buffered.mark(1);
        int first = buffered.read();
        buffered.reset();
        file = new Counted(buffered);
        if (first == GZIP_MAGIC) {
            guarded(() -> {
                gzip = new Gzip(file);
                return 0;
            });
        }
    }

    private interface Step {
        int read() throws IOException;
    }

    /** Returns -1 where the file is cut or damaged. */
    private int guarded(Step step) throws IOException {
        if (isCut || damage != null) {
            return -1;
        }
        try {
            return step.read();
        } catch (EOFException e) {
            isCut = true;
        } catch (ZipException e) {
            damage = e;
        }
        return -1;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] some, int offset, int length) throws IOException {
        InputStream text = gzip == null ? file : gzip;
        return guarded(() -> text.read(some, offset, length));
    }

    /** How far the file has been read. The lines that were taken from it end a little before. */
    long offset() {
        return file.bytes - (gzip == null || isCut ? 0 : gzip.unused());
    }

    /**
     * Whether the compressed data ends where it should. If not, its recorder was killed, or is still writing.
     *
     * @throws IOException if it is damaged. It names the offset in the file
     */
    boolean isWhole() throws IOException {
        if (damage != null) {
            throw new IOException(
                    "the compressed data is damaged at offset " + offset() + ": " + damage.getMessage(), damage);
        }
        return !isCut;
    }
}
