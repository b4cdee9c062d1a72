package dev.rafthttp.microraft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.microraft.internal.node.NodeHost.Problem;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Joins the problems of a running replica into the one entry that the status has for its group. Thread-safe. */
final class ReplicaProblems {
    private final Host host;
    private final long group;

    @GuardedBy("this") private final Map<Problem, String> problems = new EnumMap<>(Problem.class);

    ReplicaProblems(Host host, long group) {
        this.host = host;
        this.group = group;
    }

    /** Sets the problem of one kind, or removes it if the text is null. */
    synchronized void set(Problem kind, @Nullable String text) {
        if (Objects.equals(text, text == null ? problems.remove(kind) : problems.put(kind, text))) {
            return;
        }
        if (problems.isEmpty()) {
            host.clearProblem(group);
        } else {
            host.setProblem(group, String.join(". ", problems.values()));
        }
    }

    synchronized void clear() {
        for (Problem kind : Problem.values()) {
            set(kind, null);
        }
    }
}
