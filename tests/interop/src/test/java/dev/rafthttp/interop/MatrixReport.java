package dev.rafthttp.interop;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** The part of docs/design/compatibility.md that is made from the results of {@link Matrix}. */
final class MatrixReport {
    // Not HTML comments, which are directives for the test that runs the commands of the docs.
    private static final String BEGIN = "[//]: # (results, written by .ci/etcd-matrix)\n\n";
    private static final String END = "[//]: # (end of results)\n";

    private MatrixReport() {}

    /**
     * Replaces the results in the document. A cell without a result gets a row that says so.
     *
     * @param results by the names of the cells
     * @throws IllegalArgumentException if the document has no place for them
     */
    static String withResults(String document, List<MatrixPlan> plans, Map<String, MatrixCell.Result> results) {
        int begin = document.indexOf(BEGIN);
        int end = document.indexOf(END);
        if (begin < 0 || end < begin) {
            throw new IllegalArgumentException(
                    "the document has no place for results, between the lines\n" + BEGIN + END);
        }
        StringBuilder said = new StringBuilder(document.substring(0, begin + BEGIN.length()));
        for (MatrixPlan.Kind kind : MatrixPlan.Kind.values()) {
            List<MatrixPlan> those =
                    plans.stream().filter(plan -> plan.kind() == kind).toList();
            List<String> steps = those.stream()
                    .flatMap(plan -> Stream.ofNullable(results.get(plan.name())))
                    .map(MatrixCell.Result::steps)
                    .max(Comparator.comparingInt(List::size))
                    .orElse(List.of());
            said.append("### ").append(kind.title()).append("\n");
            steps.forEach(step -> said.append("- ").append(step).append('\n'));
            said.append("\n| etcd | relays | date | acknowledged puts | checked operations | result |\n")
                    .append("|---|---|---|---|---|---|\n");
            those.forEach(plan -> said.append(row(plan, results.get(plan.name()), steps)));
            said.append("\n");
        }
        return said.append(document.substring(end)).toString();
    }

    private static String row(MatrixPlan plan, MatrixCell.Result result, List<String> steps) {
        String cluster = "| " + plan.clusters() + " | " + plan.place() + " | ";
        if (result == null) {
            return cluster + "| | | not run yet |\n";
        }
        return String.format(
                Locale.ROOT,
                "%s%s | %,d | %,d | %s |\n",
                cluster,
                result.date(),
                result.puts(),
                result.operations(),
                verdict(result, steps));
    }

    private static String verdict(MatrixCell.Result result, List<String> steps) {
        List<String> missing =
                steps.stream().filter(step -> !result.steps().contains(step)).toList();
        if (!result.failure().isEmpty()) {
            return (missing.isEmpty() ? "**failed**: " : "**failed** before “" + missing.get(0) + "”: ")
                    + result.failure().replace("|", "\\|");
        }
        return missing.isEmpty() ? "passed" : "passed, without: " + String.join("; ", missing);
    }
}
