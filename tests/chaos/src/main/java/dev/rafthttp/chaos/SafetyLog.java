package dev.rafthttp.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * What the sidecars or relays wrote into their logs about Raft's safety. The logs are those of all containers, and have
 * the lines from before each restart, too.
 *
 * @param checkers how often a sidecar or relay began to check
 * @param violations the lines that tell of a violation
 */
record SafetyLog(long checkers, List<String> violations) {
    static final String CHECKED = "Raft's safety is checked";
    static final String VIOLATED = " is violated: ";

    SafetyLog {
        violations = List.copyOf(violations);
    }

    static SafetyLog read(Path log) {
        try (Stream<String> all = Files.lines(log)) {
            List<String> found = all.filter(line -> line.contains(CHECKED) || line.contains(VIOLATED))
                    .toList();
            List<String> violations =
                    found.stream().filter(line -> line.contains(VIOLATED)).toList();
            return new SafetyLog(found.size() - violations.size(), violations);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + log, e);
        }
    }

    /** Whether all members were checked, so that no violation means something. */
    boolean isWhole() {
        return checkers >= Cluster.SIZE;
    }
}
