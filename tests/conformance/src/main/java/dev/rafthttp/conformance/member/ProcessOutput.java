package dev.rafthttp.conformance.member;

import dev.rafthttp.testkit.ChildProcess;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds in the output of an implementation why it ended. */
final class ProcessOutput {
    /** How Go programs, and etcd's log, say why they end. */
    private static final Pattern REASON = Pattern.compile(
            "^(?:panic: (?<panic>.*)|fatal error: (?<error>.*)|.*\"level\":\"fatal\".*\"msg\":\"(?<fatal>[^\"]*)\".*)$",
            Pattern.MULTILINE);

    private ProcessOutput() {}

    /** Why the process ended, if its output says it. */
    static Optional<String> reason(ChildProcess process) {
        Matcher reason = REASON.matcher(process.output());
        if (!reason.find()) {
            return Optional.empty();
        }
        return Optional.ofNullable(reason.group("panic"))
                .or(() -> Optional.ofNullable(reason.group("error")))
                .or(() -> Optional.ofNullable(reason.group("fatal")));
    }

    /** The end of its output. */
    static String lastLines(ChildProcess process) {
        List<String> lines = process.output().lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - 20), lines.size()));
    }
}
