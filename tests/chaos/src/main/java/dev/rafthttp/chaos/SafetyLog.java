package dev.rafthttp.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The safety checker's findings, extracted from the combined container logs across all restarts.
 *
 * @param checkers the number of times a sidecar or relay started its checker
 * @param violations the log lines that report a violation, of Raft's safety or of one of the transport's assertions
 */
record SafetyLog(long checkers, List<String> violations) {
    static final String CHECKED = "Raft safety checking is enabled";
    static final String VIOLATED = " violated: ";

    /** The prefix of a node's line. The user's node may use our words for something else. */
    private static final Pattern NODE = Pattern.compile("\\S*node-[a-c]\\S* +\\|");

    SafetyLog {
        violations = List.copyOf(violations);
    }

    static SafetyLog read(Path log, Kind kind) {
        try (Stream<String> all = Files.lines(log)) {
            List<String> found = all.filter(line -> line.contains(CHECKED) || line.contains(VIOLATED))
                    .filter(line -> kind != Kind.OWN || !NODE.matcher(line).lookingAt())
                    .toList();
            List<String> violations =
                    found.stream().filter(line -> line.contains(VIOLATED)).toList();
            return new SafetyLog(found.size() - violations.size(), violations);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + log, e);
        }
    }

    /** Returns whether every member ran the safety checker. If not, violations may have gone undetected. */
    boolean isComplete() {
        return checkers >= Cluster.SIZE;
    }
}
