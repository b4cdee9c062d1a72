package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.compare.Build;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.WriteLoad;
import java.io.File;
import java.nio.file.Path;
import org.HdrHistogram.Histogram;

/** Apache Ratis and SOFAJRaft, in a Maven project of their own, which is built when one of them is first measured. */
final class OtherLibraries {
    private static final Path PROJECT = Path.of("peers/java-raft");

    private OtherLibraries() {}

    /**
     * Builds the stores on these libraries. Maven does that anew only if something has changed.
     *
     * @return the class path of their process. It has only what that needs of this module, whose other libraries are newer
     */
    static String build() {
        Path project = Checkout.resolve("tests/bench").resolve(PROJECT).toAbsolutePath();
        Command.of("mvn", "-q", "-B", "compile")
                .in(project)
                .timeout(Build.LIMIT)
                .check();
        return String.join(
                File.pathSeparator,
                project.resolve("target/classes").toString(),
                project.resolve("target/lib/*").toString(),
                place(LibraryProcess.class),
                place(WriteLoad.class),
                place(Histogram.class));
    }

    /** The jar, or the directory, that has a class. */
    private static String place(Class<?> type) {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().getPath())
                .toString();
    }
}
