package dev.rafthttp.bench.measure;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Counts the IP bytes transferred over the loopback interface since this object was created. The count covers both
 * directions and all processes in the network namespace. It comes from the kernel, so all transports are measured in
 * the same way. Linux only.
 */
public final class WireBytes {
    private static final Path INTERFACES = Path.of("/proc/net/dev");
    private static final Pattern LOOPBACK = Pattern.compile("(?m)^\\s*lo:\\s*(\\d+)");

    private final long start = total();

    /** Returns the {@code wire N B/msg} suffix of a result line, or an empty string if the counter is unavailable. */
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
            throw new UncheckedIOException("cannot read " + INTERFACES, e);
        }
    }
}
