package dev.rafthttp.bench.measure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads peak resident memory from the kernel, so that Java and Go results are comparable. Linux only. */
public final class ResidentMemory {
    private static final Pattern PEAK = Pattern.compile("(?m)^VmHWM:\\s*(\\d+) kB$");

    private ResidentMemory() {}

    /**
     * Returns the line {@code resident N MiB} for the program and a line {@code sidecar resident N MiB} for each child
     * process. A line is omitted if its value is unavailable.
     */
    public static List<String> lines(ProcessHandle program) throws IOException {
        List<String> lines = new ArrayList<>();
        add("resident", program, lines);
        for (ProcessHandle child : program.children().toList()) {
            add("sidecar resident", child, lines);
        }
        return lines;
    }

    private static void add(String label, ProcessHandle process, List<String> lines) throws IOException {
        peakMib(process.pid()).ifPresent(mib -> lines.add(Lines.format("%s %.1f MiB", label, mib)));
    }

    /** Returns the peak resident memory of a process, or empty if it has exited or the platform is unsupported. */
    public static OptionalDouble peakMib(long pid) throws IOException {
        Path status = Path.of("/proc", String.valueOf(pid), "status");
        Matcher peak = PEAK.matcher(Files.exists(status) ? Files.readString(status) : "");
        return peak.find() ? OptionalDouble.of(Long.parseLong(peak.group(1)) / 1024.0) : OptionalDouble.empty();
    }
}
