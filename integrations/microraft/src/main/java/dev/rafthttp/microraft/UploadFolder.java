package dev.rafthttp.microraft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Where large snapshot chunks are kept while they arrive. */
record UploadFolder(Path path, boolean isTemporary) {
    private static final Logger LOG = LoggerFactory.getLogger(UploadFolder.class);

    /** The directory that the user has chosen, or else a temporary one. */
    static UploadFolder of(@Nullable Path chosen) {
        if (chosen != null) {
            return new UploadFolder(chosen, false);
        }
        try {
            return new UploadFolder(Files.createTempDirectory("rafthttp-uploads-"), true);
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot make a temporary directory for uploads; set uploadDirectory: " + e, e);
        }
    }

    void close() {
        if (!isTemporary) {
            return;
        }
        try (Stream<Path> files = Files.list(path)) {
            for (Path file : files.toList()) {
                Files.deleteIfExists(file);
            }
            Files.delete(path);
        } catch (IOException | UncheckedIOException e) {
            LOG.debug("the temporary directory {} was not deleted", path, e);
        }
    }
}
