package dev.rafthttp.conformance;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Parameters;

/** Writes the results of several runs into a page. */
@Command(name = "page", description = "Replaces what is between the marks for results in a page of Markdown.")
final class PageCommand implements Callable<Integer> {
    @Parameters(index = "0", paramLabel = "PAGE", description = "the page")
    private Path page;

    @Parameters(index = "1..*", arity = "1..*", paramLabel = "REPORT", description = "files that --report has written")
    private List<Path> files;

    @Override
    public Integer call() throws IOException {
        List<Report> reports = new ArrayList<>();
        for (Path file : files) {
            reports.add(Report.read(file));
        }
        Files.writeString(page, Page.withResults(Files.readString(page), reports));
        return ExitCode.OK;
    }
}
