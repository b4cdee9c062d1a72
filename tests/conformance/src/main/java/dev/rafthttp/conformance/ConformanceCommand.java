package dev.rafthttp.conformance;

import dev.rafthttp.conformance.cases.Case;
import dev.rafthttp.conformance.cases.Cases;
import dev.rafthttp.conformance.member.Dialect;
import dev.rafthttp.conformance.member.Fixture;
import dev.rafthttp.conformance.member.Subject;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command line. */
@Command(
        name = "rafthttp-conformance",
        description = {
            "Starts an implementation of etcd's peer protocol as a member of a cluster of three, simulates the other"
                    + " members on loopback, and tries the rules of the protocol one by one.",
            "",
            "In COMMAND, these placeholders are replaced: {port}, {url}, {member}, {peer}, {peer-url}, {other},"
                    + " {other-url}, {cluster}, {token}, {initial-cluster}, {dir}, {client-url}; {node-url} of a sidecar,"
                    + " whose node is then simulated too; {targets} of a relay."
        },
        exitCodeListHeading = "Exit status:%n",
        exitCodeList = {"0:no case failed", "1:a case failed, or the implementation did not start", "2:a wrong option"})
final class ConformanceCommand implements Callable<Integer> {
    private final PrintStream out;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--dialect",
            paramLabel = "etcd|push",
            defaultValue = "etcd",
            description = "default: ${DEFAULT-VALUE}")
    private String dialect;

    @Option(
            names = "--case",
            paramLabel = "ID",
            description = "only the cases whose ID begins like this; may be repeated (default: all)")
    private List<String> wanted = List.of();

    @Option(
            names = "--list",
            description = "only print the cases: what is sent, what must happen, and which section says so")
    private boolean list;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            defaultValue = "",
            description = "the implementation's name, for the report")
    private String name;

    @Option(names = "--report", paramLabel = "FILE", description = "write all results to this file, as JSON")
    private @Nullable Path report;

    @Option(
            names = "--patience",
            paramLabel = "N",
            defaultValue = "1",
            description =
                    "on a busy machine: wait N times as long, and try twice what fails (default: ${DEFAULT-VALUE})")
    private int patience;

    @Option(names = "--keep", paramLabel = "FOLDER", description = "keep the implementation's data and output here")
    private @Nullable Path keep;

    @Parameters(paramLabel = "COMMAND", description = "starts the implementation, after --")
    private List<String> command = List.of();

    ConformanceCommand(PrintStream out) {
        this.out = out;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        List<Case> cases = cases();
        if (list) {
            cases.forEach(each -> out.printf(
                    "%-32s %s%n%-32s -> %s (section %s)%n",
                    each.id(), each.sent(), "", each.expected(), each.section().heading()));
            return ExitCode.OK;
        }
        if (patience < 1 || patience > 1_000) {
            throw wrong("--patience is " + patience + ", expected 1 to 1000");
        }
        if (command.isEmpty()) {
            throw wrong("there is no command that starts an implementation: give one after --");
        }
        Fixture fixture = fixture();
        Dialect spoken = dialect();
        Report done = keep == null
                ? runInTemporaryFolder(cases, fixture, spoken)
                : run(cases, fixture, spoken, Files.createDirectories(keep));
        if (report != null) {
            done.write(report);
        }
        out.printf(
                "%d passed, %d failed, %d ended the implementation, %d skipped%n",
                done.count(Outcome.PASSED),
                done.count(Outcome.FAILED),
                done.count(Outcome.ENDED),
                done.count(Outcome.SKIPPED));
        return done.isGood() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    private Report runInTemporaryFolder(List<Case> cases, Fixture fixture, Dialect spoken)
            throws IOException, InterruptedException {
        Path folder = Files.createTempDirectory("rafthttp-conformance");
        try {
            return run(cases, fixture, spoken, folder);
        } finally {
            Folders.delete(folder);
        }
    }

    private Report run(List<Case> cases, Fixture fixture, Dialect spoken, Path folder)
            throws IOException, InterruptedException {
        try (Subject subject = new Subject(fixture, spoken, folder, patience)) {
            List<Result> results = new Suite(subject, patience > 1).run(cases, this::print);
            String date = LocalDate.now(ZoneOffset.UTC).toString();
            return new Report(name.isEmpty() ? command.get(0) : name, dialect, date, results);
        }
    }

    private void print(Result result) {
        out.printf("%-8s %-32s %s%n", result.outcome(), result.id(), result.happened());
        if (!result.outcome().isGood()) {
            out.printf("%41s sent: %s%n%41s expected: %s%n", "", result.sent(), "", result.expected());
            out.printf("%41s section: %s%n", "", result.section());
        }
    }

    private Dialect dialect() {
        return switch (dialect) {
            case "etcd" -> Dialect.ETCD;
            case "push" -> Dialect.PUSH;
            default -> throw wrong("--dialect is " + dialect + ", expected etcd or push");
        };
    }

    private Fixture fixture() {
        try {
            return new Fixture(command);
        } catch (IllegalArgumentException unknownPlaceholder) {
            throw wrong(String.valueOf(unknownPlaceholder.getMessage()));
        }
    }

    private List<Case> cases() {
        for (String prefix : wanted) {
            if (Cases.all().stream().noneMatch(each -> each.id().startsWith(prefix))) {
                throw wrong("--case is " + prefix + ", with which no ID begins: see --list");
            }
        }
        return Cases.all().stream()
                .filter(each -> wanted.isEmpty() || wanted.stream().anyMatch(each.id()::startsWith))
                .toList();
    }

    private ParameterException wrong(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
