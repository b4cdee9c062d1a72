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

/** Writes the results of several runs into a document. */
@Command(name = "document", description = "Replaces what is between the marks for results in a Markdown document.")
final class DocumentCommand implements Callable<Integer> {
    @Parameters(index = "0", paramLabel = "DOCUMENT", description = "the document")
    private Path document;

    @Parameters(index = "1..*", arity = "1..*", paramLabel = "REPORT", description = "files that --report has written")
    private List<Path> files;

    @Override
    public Integer call() throws IOException {
        List<Report> reports = new ArrayList<>();
        for (Path file : files) {
            reports.add(Report.read(file));
        }
        Files.writeString(document, ResultsDocument.withResults(Files.readString(document), reports));
        return ExitCode.OK;
    }
}
