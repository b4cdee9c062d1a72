package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.log.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls a user's {@link SnapshotSource} for the library and the sidecar's client. Whatever it throws becomes an {@link
 * IOException}, which fails only its snapshot. As thread-safe as the source.
 */
public final class GuardedSource {
    private static final Logger LOG = LoggerFactory.getLogger(GuardedSource.class);

    private final SnapshotSource source;

    public GuardedSource(SnapshotSource source) {
        this.source = source;
    }

    public long size() throws IOException {
        return call("cannot read snapshot size", source::size);
    }

    public int read(long position, ByteBuffer target) throws IOException {
        return call("cannot read snapshot data", () -> source.read(position, target));
    }

    public void cancelWith(Runnable cancel) throws IOException {
        call("SnapshotSource.cancelWith failed", () -> {
            source.cancelWith(cancel);
            return true;
        });
    }

    /** Closes the source. A failure is only logged, because it does not affect the snapshot's outcome. */
    public void close() {
        try {
            call("cannot close snapshot source", () -> {
                source.close();
                return true;
            });
        } catch (IOException e) {
            LOG.warn("failed to close snapshot source: {}", Failures.brief(e.getCause() == null ? e : e.getCause()));
        }
    }

    private static <T> T call(String problem, Interrupts.Call<T, IOException> method) throws IOException {
        try {
            return Interrupts.callUserCode(method);
        } catch (Throwable e) {
            // The message of a FileSystemException may be only a path.
            throw e instanceof IOException io && e.getMessage() != null && !(e instanceof FileSystemException)
                    ? io
                    : new IOException(problem + ": " + Failures.brief(e), e);
        }
    }
}
