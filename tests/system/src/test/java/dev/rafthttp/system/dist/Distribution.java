package dev.rafthttp.system.dist;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Unpacks and runs the distribution archive produced by the build. */
public final class Distribution {
    static final String VERSION = System.getProperty("rafthttp.version");

    private static final Path ARCHIVE = Checkout.resolve("apps/dist/target/rafthttp-" + VERSION + ".tar.gz");

    private Distribution() {}

    /** Unpacks the archive into a new subdirectory and returns the distribution's home directory. */
    public static Path unpack(Path directory) throws IOException {
        Path unpacked = Files.createDirectory(directory.resolve("unpacked"));
        Command.of("tar", "-xzf", ARCHIVE, "-C", unpacked).check();
        return unpacked.resolve("rafthttp-" + VERSION);
    }

    /**
     * Returns a command that runs the launcher with the default JVM options. The working directory is the parent of
     * {@code home}.
     */
    public static Command rafthttp(Path home, List<String> arguments) {
        return command(home, Stream.concat(Stream.of(home.resolve("bin/rafthttp")), arguments.stream()));
    }

    /** Creates the startup cache in the same way as the image build. */
    static void createCache(Path home) {
        command(home, Stream.of(home.resolve("bin/create-cache")))
                // Give each test fork its own ports, below the range that FreeUrls uses.
                .env("PORT_BASE", String.valueOf(19_000 + 4 * Integer.getInteger("test.fork", 0)))
                .timeout(Duration.ofMinutes(10))
                .check();
    }

    /** Returns a command that runs the given arguments in the same directory and environment as {@link #rafthttp}. */
    static Command command(Path home, Stream<?> words) {
        return Command.of(words.toList())
                .in(home.getParent())
                .withoutInheritedEnv()
                .env("PATH", System.getenv("PATH"))
                .env("JAVA_HOME", System.getProperty("java.home"));
    }
}
