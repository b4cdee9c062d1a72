package dev.rafthttp;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** Reads snapshot data from a file. */
final class FileSource implements SnapshotSource {
    private final FileChannel file;
    private final long size;

    private FileSource(FileChannel file, long size) {
        this.file = file;
        this.size = size;
    }

    static SnapshotSource of(FileChannel file) throws IOException {
        try {
            return new FileSource(file, file.size());
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    /**
     * Opens the file. If it cannot be opened, the exception is deferred until the first read, so that the failure is
     * reported to Raft.
     */
    static SnapshotSource open(Path path) {
        try {
            return of(FileChannel.open(path));
        } catch (IOException e) {
            return new Unreadable(e);
        }
    }

    private record Unreadable(IOException cause) implements SnapshotSource {
        @Override
        public long size() {
            return 0;
        }

        @Override
        public int read(long position, ByteBuffer target) throws IOException {
            throw cause;
        }

        @Override
        public void close() {}
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public int read(long position, ByteBuffer target) throws IOException {
        return file.read(target, position);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
