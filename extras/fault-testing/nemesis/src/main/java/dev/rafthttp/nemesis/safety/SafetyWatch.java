package dev.rafthttp.nemesis.safety;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.metrics.Collectors;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.nemesis.trace.TraceRecord;
import dev.rafthttp.safety.HistoryChecker;
import dev.rafthttp.safety.HistoryReport;
import dev.rafthttp.safety.Observation;
import dev.rafthttp.safety.SafetyChecker;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.safety.SafetyReport;
import dev.rafthttp.safety.SafetyViolation;
import io.prometheus.metrics.model.registry.Collector;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds messages to a {@link SafetyChecker}. Reports violations in the log, the event
 * stream, the metrics and {@code GET /v1/safety}. {@code DELETE /v1/safety} resets the checker. Thread-safe.
 */
public final class SafetyWatch {
    public static final String PATH = "/v1/safety";

    private static final Logger LOG = LoggerFactory.getLogger(SafetyWatch.class);

    /**
     * The number of log entries that the checker retains. At 16 bytes each, they use at most one sixteenth of the heap.
     */
    private static final int ENTRIES = (int) Math.min(SafetyChecker.DEFAULT_ENTRIES, MemoryBudget.HEAP_BYTES >> 8);

    /** As many as each checker retains. */
    private static final int MAX_VIOLATIONS = 100;

    private final SafetyChecker checker = new SafetyChecker(ENTRIES, this::violated);

    private final EventLog.Buffer events;
    private final Map<SafetyProperty, LongAdder> counts = new EnumMap<>(SafetyProperty.class);

    // Set only in a test cluster.
    private volatile Set<MemberId> members = Set.of();
    private volatile Optional<HistoryChecker> history = Optional.empty();

    private volatile Listener listener = new Listener() {};

    private record ReportDocument(
            long messages, long checked, long skipped, long count, List<ViolationDocument> violations) {

        static ReportDocument of(SafetyReport report) {
            return new ReportDocument(
                    report.messages(),
                    report.checked(),
                    report.skipped(),
                    report.count(),
                    report.violations().stream().map(ViolationDocument::of).toList());
        }
    }

    private record ViolationDocument(
            String property, Optional<String> group, String description, Observation first, Observation second) {

        static ViolationDocument of(SafetyViolation found) {
            return new ViolationDocument(
                    found.property().label(),
                    Documents.group(found.group()),
                    found.description(),
                    found.first(),
                    found.second());
        }
    }

    /** Follows the checker. No method may block. */
    public interface Listener {
        default void violated(SafetyViolation violation) {}

        /** Called after the checker has forgotten all messages and violations. */
        default void reset() {}
    }

    /** @param log receives the violation events */
    public SafetyWatch(EventLog log) {
        events = log.newBuffer();
        for (SafetyProperty property : SafetyProperty.values()) {
            counts.put(property, new LongAdder());
        }
        LOG.info("Raft safety checking is enabled");
    }

    /** Checks a message without blocking. */
    public void observe(RoutedMessage routed) {
        checker.saw(routed.group(), routed.message(), System.currentTimeMillis());
    }

    /** Also checks the history of these members, all of whose events must then be observed. */
    public void enableHistory(Set<MemberId> all) {
        members = Set.copyOf(all);
        history = Optional.of(new HistoryChecker(members, this::violated));
    }

    /** Checks an event without blocking. Unless the history is checked, only sent messages matter. */
    public void observe(TraceRecord.Event event) {
        Optional<HistoryChecker> current = history;
        if (current.isPresent()) {
            event.passTo(checker, current.get());
        } else if (event instanceof TraceRecord.Sent sent) {
            observe(sent.routed());
        }
    }

    /** Returns the results of the history checks, if they are enabled. */
    public Optional<HistoryReport> historyReport() {
        return history.map(HistoryChecker::report);
    }

    public void setListener(Listener listener) {
        this.listener = listener;
    }

    /** Forgets all messages and violations, for members that start over with the same IDs. */
    public void reset() {
        checker.forget();
        history.ifPresent(any -> enableHistory(members));
        listener.reset();
    }

    private void violated(SafetyViolation violation) {
        listener.violated(violation);
        LOG.error(
                "{} violated: {}; first: {}; second: {}",
                violation.property().label(),
                violation.description(),
                violation.first(),
                violation.second());
        LongAdder count = counts.get(violation.property());
        if (count != null) {
            count.increment();
        }
        events.add("safety-violation", ViolationDocument.of(violation));
    }

    /** Returns the number of violations of a property, including those before a reset. */
    public long count(SafetyProperty property) {
        LongAdder count = counts.get(property);
        return count == null ? 0 : count.sum();
    }

    public SafetyReport report() {
        SafetyReport messages = checker.report();
        return historyReport().map(other -> merge(messages, other)).orElse(messages);
    }

    private static SafetyReport merge(SafetyReport messages, HistoryReport history) {
        List<SafetyViolation> all = Stream.concat(history.violations().stream(), messages.violations().stream())
                .sorted(Comparator.comparing(violation -> violation.second().time()))
                .limit(MAX_VIOLATIONS)
                .toList();
        return new SafetyReport(
                messages.messages(), messages.checked(), messages.skipped(), messages.count() + history.count(), all);
    }

    /** Returns the counter of violations. */
    public Collector metric() {
        return Collectors.counter(
                "rafthttp_safety_violations_total",
                "Number of Raft safety violations detected",
                counter -> {
                    // Omit the counter if the messages cannot be checked, because a value of zero would wrongly suggest
                    // that the cluster is safe. Before the first one, an alert needs the zero to detect an increase.
                    SafetyReport report = checker.report();
                    if (report.messages() == 0 || !report.isInconclusive()) {
                        Stream.of(SafetyProperty.values())
                                .filter(property -> !property.needsHistory() || history.isPresent())
                                .forEach(property -> counter.add(count(property), property.label()));
                    }
                },
                "property");
    }

    public void handle(Request request, Response response, Callback callback) {
        if (!Json.isAllowed(request, response, callback, "GET", "HEAD", "DELETE")) {
            return;
        }
        if (HttpMethod.DELETE.is(request.getMethod())) {
            reset();
            response.setStatus(HttpStatus.NO_CONTENT_204);
            callback.succeeded();
        } else {
            Json.respond(response, callback, HttpStatus.OK_200, ReportDocument.of(report()));
        }
    }
}
