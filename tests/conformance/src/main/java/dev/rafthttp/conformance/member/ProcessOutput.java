package dev.rafthttp.conformance.member;

import dev.rafthttp.testkit.ChildProcess;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Extracts the cause of a crash from process output. */
final class ProcessOutput {
    /** Matches Go panics, Go runtime errors and etcd's fatal log entries. */
    private static final Pattern REASON = Pattern.compile(
            "^(?:panic: (?<panic>.*)|fatal error: (?<error>.*)|.*\"level\":\"fatal\".*\"msg\":\"(?<fatal>[^\"]*)\".*)$",
            Pattern.MULTILINE);

    private ProcessOutput() {}

    /** Returns the cause of the crash, if the output contains one. */
    static Optional<String> reason(ChildProcess process) {
        Matcher reason = REASON.matcher(process.output());
        if (!reason.find()) {
            return Optional.empty();
        }
        return Optional.ofNullable(reason.group("panic"))
                .or(() -> Optional.ofNullable(reason.group("error")))
                .or(() -> Optional.ofNullable(reason.group("fatal")));
    }

    static String lastLines(ChildProcess process) {
        List<String> lines = process.output().lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - 20), lines.size()));
    }
}
