package dev.rafthttp.system.dist;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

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
}
