package dev.rafthttp.interop;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Directory helpers for tests. */
final class Folders {
    private Folders() {}

    /** Creates the directory and any missing parents, and returns it. */
    static Path made(Path folder) {
        try {
            return Files.createDirectories(folder);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot make the directory " + folder, e);
        }
    }
}
