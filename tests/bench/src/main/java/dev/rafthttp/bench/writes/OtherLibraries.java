package dev.rafthttp.bench.writes;

import dev.rafthttp.testkit.Checkout;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.HdrHistogram.Histogram;

/** Apache Ratis and SOFAJRaft, in a Maven project of their own, which is built when one of them is first measured. */
final class OtherLibraries {
    private static final Path PROJECT = Path.of("peers/java-raft");

    private OtherLibraries() {}

    /**
     * Builds the stores on these libraries. Maven does that anew only if something has changed.
     *
     * @return the class path of their process. It has only what that needs of this module, whose other libraries are newer
     * @throws IOException if that fails; Maven has said why
     */
    static String build() throws IOException, InterruptedException {
        Path project = Checkout.resolve("tests/bench").resolve(PROJECT).toAbsolutePath();
        List<String> command = List.of("mvn", "-q", "-B", "compile");
        int status = new ProcessBuilder(command)
                .directory(project.toFile())
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start()
                .waitFor();
        if (status != 0) {
            throw new IOException(String.join(" ", command) + " in " + project + " ended with status " + status);
        }
        return String.join(
                File.pathSeparator,
                project.resolve("target/classes").toString(),
                project.resolve("target/lib/*").toString(),
                place(LibraryProcess.class),
                place(Histogram.class));
    }

    /** The jar, or the folder, that has a class. */
    private static String place(Class<?> type) {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().getPath())
                .toString();
    }
}
