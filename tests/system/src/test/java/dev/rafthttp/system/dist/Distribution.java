package dev.rafthttp.system.dist;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

    /** A command with the launcher's own options for the JVM. It writes only beside the unpacked folder. */
    static Command rafthttp(Path home, List<String> arguments) {
        return Command.of(Stream.concat(Stream.of(home.resolve("bin/rafthttp")), arguments.stream())
                        .toList())
                .in(home.getParent())
                .withoutInheritedEnv()
                .env("PATH", System.getenv("PATH"))
                .env("JAVA_HOME", System.getProperty("java.home"))
                .env("CACHE_DIRECTORY", home.resolveSibling("cache"));
    }
}
