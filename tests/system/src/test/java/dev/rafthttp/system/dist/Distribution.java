package dev.rafthttp.system.dist;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** The archive that the build has made. */
public final class Distribution {
    static final String VERSION = System.getProperty("rafthttp.version");

    private static final Path ARCHIVE = Checkout.resolve("apps/dist/target/rafthttp-" + VERSION + ".tar.gz");

    private Distribution() {}

    /** Unpacks it into a new folder, and returns the folder that has {@code bin}. */
    public static Path unpack(Path folder) throws IOException {
        Path unpacked = Files.createDirectory(folder.resolve("unpacked"));
        Command.of("tar", "-xzf", ARCHIVE, "-C", unpacked).check();
        return unpacked.resolve("rafthttp-" + VERSION);
    }

    /** A command with the launcher's own options for the JVM. It writes only beside the unpacked directory. */
    public static Command rafthttp(Path home, List<String> arguments) {
        return command(home, Stream.concat(Stream.of(home.resolve("bin/rafthttp")), arguments.stream()));
    }

    /** Creates the start-up cache, as the image's build does. */
    static void createCache(Path home) {
        command(home, Stream.of(home.resolve("bin/create-cache")))
                // Below the range of FreeUrls, and different for each test runner.
                .env("PORT_BASE", String.valueOf(19_000 + 4 * Integer.getInteger("test.fork", 0)))
                .timeout(Duration.ofMinutes(10))
                .check();
    }

    /** Any program, in the directory and the environment of {@link #rafthttp}. */
    static Command command(Path home, Stream<?> words) {
        return Command.of(words.toList())
                .in(home.getParent())
                .withoutInheritedEnv()
                .env("PATH", System.getenv("PATH"))
                .env("JAVA_HOME", System.getProperty("java.home"));
    }
}
