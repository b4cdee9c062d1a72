package dev.rafthttp.internal.tls;

import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.file.Path;

/** Files of a {@link PeerTls} cannot be used. The message names each of them, and the reason. */
public final class TlsFileException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private final transient Path file;

    /**
     * Creates the exception.
     *
     * @param file the first file that the cause's message names
     */
    public TlsFileException(Path file, IOException cause) {
        super(cause.getMessage(), cause);
        this.file = file;
    }

    /** The first file that cannot be used. */
    public Path file() {
        return file;
    }
}
