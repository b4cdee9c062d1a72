package dev.rafthttp.bench.measure;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Counts the IP bytes that pass the loopback interface from its construction on: both directions, and all processes of this network
 * namespace. The kernel counts them, so they mean the same for every transport. Only on Linux.
 */
public final class WireBytes {
    private static final Path INTERFACES = Path.of("/proc/net/dev");
    private static final Pattern LOOPBACK = Pattern.compile("(?m)^\\s*lo:\\s*(\\d+)");

    private final long start = total();

    /** The end of a run's line, {@code wire N B/msg} after two blanks. Empty where nothing is counted. */
    public String perMessage(long count) {
        long bytes = total() - start;
        return bytes == 0 ? "" : Lines.format("  wire %.1f B/msg", (double) bytes / count);
    }

    private static long total() {
        if (!Files.exists(INTERFACES)) {
            return 0;
        }
        try {
            Matcher bytes = LOOPBACK.matcher(Files.readString(INTERFACES));
            return bytes.find() ? Long.parseLong(bytes.group(1)) : 0;
        } catch (IOException e) {
            throw new UncheckedIOException(INTERFACES + " cannot be read", e);
        }
    }
}
