package dev.rafthttp.cli.options;

import java.io.File;
import java.nio.file.Path;
import java.util.Locale;

/**
 * Points zstd-jni at the native library in the distribution. By default, zstd-jni extracts the library to the temporary
 * directory, which hardened hosts mount read-only or {@code noexec}.
 */
final class BundledZstd {
    /**
     * System property set by the launcher. The directory is laid out like the zstd-jni jar: {@code OS/ARCH/LIBRARY}.
     */
    private static final String DIRECTORY = "rafthttp.native.dir";

    private static final String LIBRARY = "ZstdNativePath";

    private BundledZstd() {}

    /** Selects the bundled library for this platform, if there is one, unless the user has configured another. */
    static void select() {
        String directory = System.getProperty(DIRECTORY);
        if (directory == null || System.getProperty(LIBRARY) != null) {
            return;
        }
        String os = System.getProperty("os.name").toLowerCase(Locale.ROOT);
        Path platform = Path.of(directory, os.startsWith("mac") ? "darwin" : os, System.getProperty("os.arch"));
        File[] libraries = platform.toFile().listFiles((parent, name) -> name.startsWith("libzstd-jni"));
        if (libraries != null && libraries.length == 1) {
            System.setProperty(LIBRARY, libraries[0].getAbsolutePath());
        }
    }
}
