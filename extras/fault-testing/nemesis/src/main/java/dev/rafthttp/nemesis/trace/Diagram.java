package dev.rafthttp.nemesis.trace;

import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.nemesis.trace.TraceRecord.Connected;
import dev.rafthttp.nemesis.trace.TraceRecord.Header;
import dev.rafthttp.nemesis.trace.TraceRecord.Repeated;
import dev.rafthttp.nemesis.trace.TraceRecord.Sent;
import dev.rafthttp.nemesis.trace.TraceRecord.StepChange;
import dev.rafthttp.safety.HistoryChecker.Start;
import dev.rafthttp.safety.SafetyViolation;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import org.eclipse.jetty.util.StringUtil;

/**
 * Collects the records of a trace, in any order, and draws them as a self-contained HTML page without scripts. The page
 * shows one Raft group: that of the violation, or else that of the last message. Memory is bounded. Not thread-safe.
 */
public final class Diagram {
    /** The heap size of an arrow and its tree node. */
    private static final int ARROW_BYTES = 160;

    private static final int MAX_STEP_CHANGES = 2_000;
    private static final int MAX_STEP_LENGTH = 500;

    private final long maxMessages;
    private final NavigableSet<Arrow> arrows = new TreeSet<>(Arrow.BY_TIME);
    private final Deque<StepChange> steps = new ArrayDeque<>();
    private final Deque<Connected> restarts = new ArrayDeque<>();
    private Header header = new Header(Map.of(), "");
    private Optional<SafetyViolation> violation = Optional.empty();
    private long messages;

    /** Creates a diagram whose messages use at most a sixteenth of the heap. */
    public Diagram() {
        this(Runtime.getRuntime().maxMemory() / 16 / ARROW_BYTES);
    }

    Diagram(long maxMessages) {
        this.maxMessages = maxMessages;
    }

    public void add(TraceRecord record) {
        if (record instanceof Sent sent) {
            add(Arrow.of(sent, messages++));
        } else if (record instanceof Repeated repeated) {
            add(Arrow.of(repeated, messages++));
        } else if (record instanceof Connected connected && connected.start() != Start.UNKNOWN) {
            restarts.add(connected);
            if (restarts.size() > MAX_STEP_CHANGES) {
                restarts.remove();
            }
        } else if (record instanceof StepChange change) {
            steps.add(new StepChange(
                    change.epochMillis(), change.step().map(text -> StringUtil.truncate(text, MAX_STEP_LENGTH))));
            if (steps.size() > MAX_STEP_CHANGES) {
                steps.remove();
            }
        } else if (record instanceof Header latest) {
            header = latest;
        }
    }

    private void add(Arrow arrow) {
        arrows.add(arrow);
        if (arrows.size() > maxMessages) {
            arrows.remove(leastRelevant());
        }
    }

    /** Sets the violation to show, unless an earlier one is set. Later messages no longer displace its proof. */
    public void highlight(SafetyViolation found) {
        violation = violation
                .filter(known -> !known.second().time().isAfter(found.second().time()))
                .or(() -> Optional.of(found));
    }

    /** Returns the oldest message, or the newest if that is further from the proof. */
    private Arrow leastRelevant() {
        if (violation.isEmpty()) {
            return arrows.first();
        }
        long first = violation.get().first().time().toEpochMilli();
        long second = violation.get().second().time().toEpochMilli();
        long before = Math.min(first, second) - arrows.first().epochMillis();
        long after = arrows.last().epochMillis() - Math.max(first, second);
        return after > Math.max(0, before) ? arrows.last() : arrows.first();
    }

    /** Returns the page. It contains no entry data. */
    public String toHtml() {
        MemberNames names = new MemberNames(header.names());
        long group = violation
                .map(SafetyViolation::group)
                .orElseGet(() -> arrows.isEmpty() ? 0L : arrows.last().group());
        List<Arrow> inGroup =
                arrows.stream().filter(arrow -> arrow.group() == group).toList();
        Markup charts = new Markup();
        if (inGroup.isEmpty()) {
            charts.add("<p>The trace contains no messages to draw.</p>");
        } else {
            List<Proof> proofs =
                    violation.map(found -> Proof.locate(found, inGroup)).orElse(List.of());
            List<StepChange> sorted = steps.stream()
                    .sorted(Comparator.comparingLong(StepChange::epochMillis))
                    .toList();
            drawCharts(new Scene(inGroup, sorted, List.copyOf(restarts), proofs, names), group, charts);
        }
        String title =
                violation.map(found -> found.property().label() + " violated").orElse("Raft trace");
        return new Markup()
                .add(template("page.html"), title, title, report(names), charts)
                .toString();
    }

    private String report(MemberNames names) {
        String recorded = header.report();
        if (violation.isEmpty()) {
            return recorded.isEmpty() ? "no safety violation to show" : recorded;
        }
        if (recorded.startsWith(names.summarize(violation.get()))) {
            return recorded;
        }
        return names.describe(violation.get()) + (recorded.isEmpty() ? "" : "\n\nThe run reported:\n" + recorded);
    }

    private void drawCharts(Scene scene, long group, Markup page) {
        Markup notes = new Markup()
                .add(
                        "{}{}. Times count from {}.",
                        LogText.count(scene.arrows.size(), "message"),
                        MessageText.ofGroup(group),
                        Instant.ofEpochMilli(scene.startMillis));
        if (arrows.size() > scene.arrows.size()) {
            notes.add("Omits {} of other groups.", LogText.count(arrows.size() - scene.arrows.size(), "message"));
        }
        if (messages > arrows.size()) {
            notes.add("Omits {} that did not fit in memory.", LogText.count(messages - arrows.size(), "message"));
        }
        for (Proof proof : scene.proofs) {
            if (proof.isFound()) {
                notes.add("<a href='#proof-{}'>Go to proof {}.</a>", proof.number(), proof.number());
            } else {
                notes.add(
                        "<strong>Message {} of the proof is outside this part of the trace.</strong>", proof.number());
            }
        }
        String heading =
                scene.proofs.stream().anyMatch(Proof::isFound) ? "Messages around the proof" : "The end of the trace";
        page.add(
                template("charts.html"),
                notes,
                new OverviewChart(scene).draw(),
                heading,
                new MessageChart(scene).draw());
    }

    private static String template(String name) {
        try (InputStream in = Objects.requireNonNull(Diagram.class.getResourceAsStream(name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the template " + name, e);
        }
    }
}
