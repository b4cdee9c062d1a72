package dev.rafthttp.nemesis.trace;

import dev.rafthttp.MemberId;
import dev.rafthttp.nemesis.trace.Leaders.Leadership;
import dev.rafthttp.nemesis.trace.TraceRecord.Connected;
import dev.rafthttp.nemesis.trace.TraceRecord.StepChange;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Selects what the charts show of one group's messages. A position is an index into {@link #arrows}. */
final class Scene {
    /** Messages on each side of a proof: about three rounds of appends among three members. */
    private static final int CONTEXT = 12;

    /** Messages at the end of a trace without a proof. */
    private static final int TAIL = 80;

    // These limits keep the page small, whatever the trace contains.
    private static final int MAX_ELECTION_MESSAGES = 20;
    private static final int MAX_CAUSES = 5;
    private static final int MAX_TERMS = 500;
    private static final int MAX_OTHER_MEMBERS = 15;

    final List<Arrow> arrows;
    final List<StepChange> steps;
    final List<Connected> restarts;
    final List<Proof> proofs;
    final MemberNames names;
    final NavigableSet<Integer> shown = new TreeSet<>();
    /** Their times are positions. */
    final List<Leadership> leaderships;

    final List<Long> members;
    final long startMillis;
    final long endMillis;

    /** The arrows and the steps are sorted by time, and there is at least one arrow. */
    Scene(List<Arrow> arrows, List<StepChange> steps, List<Connected> restarts, List<Proof> proofs, MemberNames names) {
        this.arrows = arrows;
        this.steps = steps;
        this.restarts = restarts;
        this.proofs = proofs;
        this.names = names;
        LongSummaryStatistics times = LongStream.concat(
                        arrows.stream().mapToLong(Arrow::epochMillis),
                        steps.stream().mapToLong(StepChange::epochMillis))
                .summaryStatistics();
        startMillis = times.getMin();
        endMillis = times.getMax();
        selectMessages();
        members = selectMembers();
        leaderships = findLeaderships();
    }

    private void selectMessages() {
        proofs.stream()
                .filter(Proof::isFound)
                .forEach(proof -> show(proof.position() - CONTEXT, proof.position() + CONTEXT + 1));
        if (shown.isEmpty()) {
            show(arrows.size() - TAIL, arrows.size());
        }
        showCauses();
        // The votes between the two messages of a proof usually explain how it came about.
        int first = shown.first();
        IntStream.iterate(shown.last(), at -> at > first, at -> at - 1)
                .filter(at -> arrows.get(at).isVote())
                .limit(MAX_ELECTION_MESSAGES)
                .forEach(shown::add);
    }

    /** Shows the last repeated messages and restarts, from the step of the first shown message to the last one. */
    private void showCauses() {
        long first = timeAt(shown.first());
        long last = timeAt(shown.last());
        long stepStart = steps.stream()
                .mapToLong(StepChange::epochMillis)
                .filter(millis -> millis <= first)
                .max()
                .orElse(first);
        IntStream.iterate(shown.last(), at -> at >= 0 && timeAt(at) >= stepStart, at -> at - 1)
                .filter(at -> arrows.get(at).isRepeat())
                .limit(MAX_CAUSES)
                .forEach(at -> show(at, at + 2));
        restarts.stream()
                .map(Connected::epochMillis)
                .filter(millis -> millis >= stepStart && millis <= last)
                .sorted(Comparator.reverseOrder())
                .limit(MAX_CAUSES)
                .map(this::positionAt)
                .forEach(at -> show(at - 1, at + 1));
    }

    /** Returns the position of the first message that is not earlier than a time. */
    private int positionAt(long epochMillis) {
        return (int) arrows.stream()
                .takeWhile(arrow -> arrow.epochMillis() < epochMillis)
                .count();
    }

    private void show(int from, int to) {
        IntStream.range(Math.max(0, from), Math.min(arrows.size(), to)).forEach(shown::add);
    }

    private List<Long> selectMembers() {
        Stream<Long> involved = shown.stream().map(arrows::get).flatMap(arrow -> Stream.of(arrow.from(), arrow.to()));
        Stream<Long> others = Stream.concat(
                arrows.stream().map(Arrow::from),
                names.names().keySet().stream().sorted().map(MemberId::value));
        return Stream.concat(involved, others.distinct().limit(MAX_OTHER_MEMBERS))
                .distinct()
                .sorted(Comparator.comparing(names::of))
                .toList();
    }

    private List<Leadership> findLeaderships() {
        Leaders leaders = new Leaders(Integer.MAX_VALUE);
        for (int at = 0; at < arrows.size(); at++) {
            Arrow arrow = arrows.get(at);
            if (arrow.isFromLeader() && members.contains(arrow.from())) {
                leaders.led(arrow.from(), arrow.term(), at);
            }
        }
        // Prefer the terms that are closest to the shown messages.
        return leaders.all().stream()
                .sorted(Comparator.comparingLong(this::distanceToShown))
                .limit(MAX_TERMS)
                .toList();
    }

    private long distanceToShown(Leadership leadership) {
        Integer next = shown.ceiling((int) leadership.first());
        return next == null ? leadership.first() - shown.last() : Math.max(0, next - leadership.last());
    }

    String describe(Connected restart) {
        return names.of(restart.member().value()) + " restarts";
    }

    long timeAt(int position) {
        return arrows.get(position).epochMillis();
    }

    /** Formats a time relative to the start of the trace. */
    String elapsed(long epochMillis) {
        return String.format(Locale.ROOT, "%.3f s", (epochMillis - startMillis) / 1000.0);
    }
}
