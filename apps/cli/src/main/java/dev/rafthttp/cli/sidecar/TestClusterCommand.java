package dev.rafthttp.cli.sidecar;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.Logs;
import dev.rafthttp.cli.options.OptionException;
import dev.rafthttp.nemesis.TestCluster;
import dev.rafthttp.nemesis.run.Verdict;
import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code rafthttp test-cluster}: runs the sidecars of a whole cluster for a test. */
@Command(
        name = TestClusterCommand.NAME,
        description = "Run the sidecars of a test cluster in one process, with fault injection, the safety checker and"
                + " the nemesis. Prints their addresses as one line of JSON, and exits when its parent does.",
        exitCodeList = {
            Commands.EXIT_0,
            "1:Runtime error, or a safety violation that no client was told about",
            Commands.EXIT_2,
            Commands.EXIT_3
        })
@Examples("""
        rafthttp test-cluster a b c
        """)
public final class TestClusterCommand implements Callable<Integer> {
    static final String NAME = "test-cluster";

    private static final String MEMBER = "MEMBER";
    private static final String PARENT = "--parent";

    /** Far more than a Raft group has, and few enough that a connection between each two fits in a small heap. */
    private static final int MAX_MEMBERS = 15;

    private static final long POLL_MILLIS = 100;

    private final PrintStream out;
    private final PrintStream err;
    private final CountDownLatch stop;
    private final WarmUp warmUp;

    @Mixin
    private final LogOptions log = new LogOptions();

    @Parameters(
            paramLabel = MEMBER,
            arity = "1..*",
            description = "Member names. A hexadecimal name is also the member's ID; any other is a server ID.")
    private List<String> members = List.of();

    @Option(names = "--cluster-id", paramLabel = "HEX", defaultValue = "1", description = "Cluster ID.")
    private ClusterId cluster = new ClusterId(1);

    @Option(
            names = PARENT,
            paramLabel = "PID",
            description = "The ancestor process with which to exit. Default: the parent.")
    private @Nullable Long parent;

    /** @param stop counted down to stop the command */
    public TestClusterCommand(PrintStream out, PrintStream err, CountDownLatch stop, WarmUp warmUp) {
        this.out = out;
        this.err = err;
        this.stop = stop;
        this.warmUp = warmUp;
    }

    @Override
    public Integer call() throws InterruptedException {
        Optional<Long> owner = Optional.ofNullable(parent).or(() -> ancestors().findFirst());
        Map<MemberId, String> names = names();
        if (parent != null && !isAncestor(parent)) {
            throw OptionException.because(PARENT, parent, "has exited, or is not an ancestor of this process");
        }
        log.apply();
        Logs.nameMembers(id -> Optional.ofNullable(names.get(id)));
        if (!warmUp.await(stop)) {
            return 0;
        }
        try (TestCluster running = new TestCluster(cluster, names, stop::countDown)) {
            running.testing().nemesis().reportProgressTo(err::println);
            running.start();
            out.println(Documents.line(Documents.object(running.description())));
            out.flush();
            boolean isStopped = false;
            while (!isStopped && owner.map(TestClusterCommand::isAncestor).orElse(true)) {
                isStopped = stop.await(POLL_MILLIS, TimeUnit.MILLISECONDS);
            }
            Verdict verdict = running.finish();
            if (verdict.outcome() == Verdict.Outcome.PASSED) {
                return 0;
            }
            err.println(verdict.report());
            return 1;
        }
    }

    private Map<MemberId, String> names() {
        if (members.size() > MAX_MEMBERS) {
            throw OptionException.because(
                    MEMBER, members.size() + " members", "at most " + MAX_MEMBERS + " are allowed");
        }
        Map<MemberId, String> names = new LinkedHashMap<>();
        for (String name : members) {
            if (names.put(OptionException.convert(MEMBER, name, MemberId::fromServerId), name) != null) {
                throw OptionException.because(MEMBER, name, "is listed twice");
            }
        }
        return names;
    }

    /** A process that has exited stops being an ancestor at once, whereas it counts as alive until it is reaped. */
    private static boolean isAncestor(long pid) {
        return ancestors().anyMatch(ancestor -> ancestor == pid);
    }

    private static Stream<Long> ancestors() {
        return Stream.iterate(
                        ProcessHandle.current().parent(),
                        Optional::isPresent,
                        each -> each.flatMap(ProcessHandle::parent))
                .map(each -> each.orElseThrow().pid());
    }
}
