package dev.rafthttp.cli.trace;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.zip.GZIPOutputStream;

/**
 * Writes lines into a compressed file of bounded size. When the file is half as large as the limit, it becomes {@code FILE.1}, in
 * the place of the one before, and a new file begins. Belongs to one thread.
 */
final class TraceWriter extends OutputStream {
    private static final int BUFFER_BYTES = 64 << 10;

    private final Path file;
    private final long maxFileBytes;
    private Part part;

    /** A file that is being written. */
    private static final class Part implements AutoCloseable {
        private final Counted counted;
        private final GZIPOutputStream gzip;

        Part(Path file) throws IOException {
            counted = new Counted(Files.newOutputStream(file));
            gzip = new GZIPOutputStream(counted, BUFFER_BYTES, true);
        }

        @Override
        public void close() throws IOException {
            gzip.close();
        }
    }

    private static final class Counted extends FilterOutputStream {
        private long bytes;

        Counted(OutputStream out) {
            super(out);
        }

        @Override
        public void write(int value) throws IOException {
            out.write(value);
            bytes++;
        }

        @Override
        public void write(byte[] some, int offset, int length) throws IOException {
            out.write(some, offset, length);
            bytes += length;
        }
    }

    /**
     * Begins anew: files of an earlier trace are replaced.
     *
     * @param maxBytes for both files together. Only a line that is longer than 64 KiB may exceed it
     */
    TraceWriter(Path file, long maxBytes) throws IOException {
        this.file = file;
        Files.deleteIfExists(older(file));
        // What comes at once, before the size is looked at again, still has to fit.
        this.maxFileBytes = maxBytes / 2 - BUFFER_BYTES;
        this.part = new Part(file);
    }

    /** Where the older half is. */
    static Path older(Path file) {
        return file.resolveSibling(file.getFileName() + ".1");
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    /** A new file begins after a whole line. */
    @Override
    public void write(byte[] some, int offset, int length) throws IOException {
        int start = offset;
        int end = offset + length;
        if (part.counted.bytes >= maxFileBytes) {
            for (int i = offset; i < end; i++) {
                if (some[i] == '\n') {
                    part.gzip.write(some, offset, i + 1 - offset);
                    rotate();
                    start = i + 1;
                    break;
                }
            }
        }
        part.gzip.write(some, start, end - start);
    }

    private void rotate() throws IOException {
        part.close();
        Files.move(file, older(file), StandardCopyOption.REPLACE_EXISTING);
        part = new Part(file);
    }

    /** Makes everything readable that has been written, also if this process is killed. */
    @Override
    public void flush() throws IOException {
        part.gzip.flush();
    }

    @Override
    public void close() throws IOException {
        part.close();
    }
}
