package dev.rafthttp.cli.options;

import java.io.File;
import java.nio.file.Path;
import java.util.Locale;

/**
 * Points zstd-jni at the native library in the distribution. By itself it unpacks the library into the temporary
 * directory, which hardened hosts mount read-only or {@code noexec}.
 */
final class BundledZstd {
    /** Set by the launcher. The directory has the layout of zstd-jni's jar: {@code OS/ARCH/LIBRARY}. */
    private static final String DIRECTORY = "rafthttp.native.dir";

    private static final String LIBRARY = "ZstdNativePath";

    private BundledZstd() {}

    /** Does nothing if the user has chosen a library, or if the distribution has none for this platform. */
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
