package dev.rafthttp.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.internal.log.LogText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.WeakHashMap;

/** Holds the {@link NodeProblems} of one transport for the status or the session that reports them. Thread-safe. */
public final class ProblemTable implements NodeProblems {
    /** One cause, such as a full disk, can stop thousands of groups. The log has them all. */
    public static final int MAX_LISTED = 10;

    private static final int MAX_CHARACTERS = 500;

    /** The transports cannot have an accessor, because a public method of {@code SidecarClient} would be API. */
    private static final Map<RaftTransport, ProblemTable> TABLES = Collections.synchronizedMap(new WeakHashMap<>());

    @GuardedBy("this") private final Map<Long, String> replicas = new TreeMap<>(Long::compareUnsigned);

    @GuardedBy("this") private Optional<String> stopCause = Optional.empty();

    private volatile Runnable listener = () -> {};

    /**
     * The problems at one moment, sanitized and bounded in number and length.
     *
     * @param replicas a sentence for each listed replica, and one that counts the others
     * @param stopCause why the whole member has stopped, if it has
     */
    public record Report(List<String> replicas, Optional<String> stopCause) {
        public static final Report NONE = new Report(List.of(), Optional.empty());

        public Report {
            replicas = replicas.stream()
                    .limit(MAX_LISTED + 1)
                    .map(ProblemTable::shortened)
                    .toList();
            stopCause = stopCause.map(ProblemTable::shortened);
        }
    }

    private ProblemTable() {}

    /** Returns the table of a transport, which is the same for every call. */
    public static ProblemTable of(RaftTransport transport) {
        return TABLES.computeIfAbsent(transport, any -> new ProblemTable());
    }

    /**
     * Replaces the task that runs after each change, which must not block. A task that refers to the transport keeps
     * it in memory, so replace it when the transport stops.
     */
    public void onChange(Runnable task) {
        listener = task;
    }

    @Override
    public void set(long group, String problem) {
        String text = shortened(problem);
        boolean hasChanged;
        synchronized (this) {
            hasChanged = !text.equals(replicas.put(group, text));
        }
        notifyIf(hasChanged);
    }

    @Override
    public void clear(long group) {
        boolean hasChanged;
        synchronized (this) {
            hasChanged = replicas.remove(group) != null;
        }
        notifyIf(hasChanged);
    }

    @Override
    public void memberStopped(String cause) {
        boolean isFirst;
        synchronized (this) {
            isFirst = stopCause.isEmpty();
            if (isFirst) {
                stopCause = Optional.of(cause);
            }
        }
        notifyIf(isFirst);
    }

    private void notifyIf(boolean hasChanged) {
        if (hasChanged) {
            listener.run();
        }
    }

    /** Returns the current problems. */
    public synchronized Report report() {
        List<String> listed =
                new ArrayList<>(replicas.values().stream().limit(MAX_LISTED).toList());
        if (replicas.size() > MAX_LISTED) {
            listed.add("Not listed: the problems of " + LogText.count(replicas.size() - MAX_LISTED, "more group")
                    + "; see the node's log");
        }
        return new Report(listed, stopCause);
    }

    private static String shortened(String text) {
        return LogText.shortened(text, MAX_CHARACTERS);
    }
}
