package dev.rafthttp.internal.tls;

import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.file.Path;

/** Thrown when {@link PeerTls} refers to invalid files. The message lists each file and its problem. */
public final class TlsFileException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private final transient Path file;

    /** @param file the first invalid file */
    public TlsFileException(Path file, IOException cause) {
        super(cause.getMessage(), cause);
        this.file = file;
    }

    /** Returns the first invalid file. */
    public Path file() {
        return file;
    }
}
