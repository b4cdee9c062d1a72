package dev.rafthttp.conformance;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The part of docs/reference/conformance.md that is made from reports: how many cases passed, and what happened in the others. */
final class ResultsDocument {
    // Not HTML comments, which are directives for the test that runs the commands of the docs.
    static final String BEGIN = "[//]: # (results, written by rafthttp-conformance document)\n\n";
    static final String END = "[//]: # (end of results)\n";

    private ResultsDocument() {}

    /**
     * Replaces the results in a document.
     *
     * @throws IllegalArgumentException if the document has no place for them
     */
    static String withResults(String document, List<Report> reports) {
        int begin = document.indexOf(BEGIN);
        int end = document.indexOf(END);
        if (begin < 0 || end < begin) {
            throw new IllegalArgumentException(
                    "the document has no place for results, between the lines\n" + BEGIN + END);
        }
        return document.substring(0, begin + BEGIN.length()) + results(reports) + document.substring(end);
    }

    private static String results(List<Report> reports) {
        StringBuilder text = new StringBuilder();
        text.append("| implementation | dialect | date | passed | failed | ended the process | not applicable |\n");
        text.append("|---|---|---|---|---|---|---|\n");
        for (Report report : reports) {
            text.append("| ")
                    .append(report.name())
                    .append(" | ")
                    .append(report.dialect())
                    .append(" | ");
            text.append(report.date());
            for (Outcome outcome : Outcome.values()) {
                text.append(" | ").append(report.count(outcome));
            }
            text.append(" |\n");
        }
        text.append("\n### What happened instead\n");
        text.append("Only the cases that an implementation did not pass.\n\n");
        text.append("| case | section | sent | must happen | happened instead |\n|---|---|---|---|---|\n");
        for (List<Result> results : byCase(reports).values()) {
            Result first = results.get(0);
            String happened = happened(reports, first.id());
            if (!happened.isEmpty()) {
                text.append("| `%s` | %s | %s | %s | %s |%n"
                        .formatted(first.id(), link(first.section()), first.sent(), first.expected(), happened));
            }
        }
        return text.append('\n').toString();
    }

    /** The number of a section, as a link to it. */
    static String link(String heading) {
        String anchor = heading.toLowerCase(Locale.ROOT).replaceAll("[.']", "").replace(' ', '-');
        return "[" + heading.substring(0, heading.indexOf('.')) + "](protocol.md#" + anchor + ")";
    }

    private static Map<String, List<Result>> byCase(List<Report> reports) {
        return reports.stream()
                .flatMap(report -> report.results().stream())
                .collect(Collectors.groupingBy(Result::id, LinkedHashMap::new, Collectors.toList()));
    }

    /** What the implementations did. Those that did the same are named together. */
    private static String happened(List<Report> reports, String id) {
        Map<String, Set<String>> names = new LinkedHashMap<>();
        for (Report report : reports) {
            for (Result result : report.results()) {
                if (result.id().equals(id) && !result.outcome().isGood()) {
                    names.computeIfAbsent(result.happened().replace("|", "\\|"), any -> new LinkedHashSet<>())
                            .add(report.name());
                }
            }
        }
        List<String> parts = new ArrayList<>();
        names.forEach((what, who) -> parts.add(String.join(", ", who) + ": " + what));
        return String.join("<br>", parts);
    }
}
