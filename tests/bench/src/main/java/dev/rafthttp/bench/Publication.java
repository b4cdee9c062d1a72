package dev.rafthttp.bench;

import dev.rafthttp.bench.compare.Runner;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.Table;
import dev.rafthttp.bench.report.Page;
import dev.rafthttp.bench.report.Results;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The option with which a command replaces its own table in the published results, without a whole report. */
final class Publication {
    private static final String OPTION = "--publish";

    @Option(names = OPTION, description = "replace this command's table in " + Results.FILE + " and on its page")
    private boolean isRequested;

    boolean isRequested() {
        return isRequested;
    }

    /** Records the table with its own commit, machine and command, if the option was given. */
    void publish(CommandLine command, String name, Table table) throws IOException {
        if (!isRequested) {
            return;
        }
        String arguments = command.getParseResult().originalArgs().stream()
                .filter(argument -> !argument.equals(OPTION))
                .collect(Collectors.joining(" "));
        Path record = Checkout.resolve(Results.FILE);
        Results results = Results.read(record);
        results.putTable(name, table);
        results.putFact(
                Results.originOf(name),
                Lines.format(
                        "Measured separately, at commit `%s` on %s: `bin/rafthttp-bench %s`.",
                        Checkout.commit(), Runner.machine(), arguments));
        // A table that lacks a row of the pages fails here, before any file has changed.
        Page.render(results);
        results.write(record);
        Page.write(Results.read(record), Checkout.root());
    }
}
