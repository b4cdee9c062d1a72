package dev.rafthttp.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.bench.failover.ClusterKind;
import dev.rafthttp.bench.failover.Fault;
import dev.rafthttp.bench.link.Carrier;
import dev.rafthttp.bench.report.Results;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Smoke tests for the benchmark commands. */
@Tag("bench")
class CommandsIT {
    private static final String WIRE = OS.LINUX.isCurrentOs() ? "  wire [\\d.]+ B/msg" : "";

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(String... arguments) {
        return Main.commandLine()
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(arguments);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "SIDECAR") // Sidecars need a nested Maven build.
    void shouldPrintThroughputResult(Carrier carrier) {
        int status =
                run(("throughput --runs 1 --warm-up 0 --seconds 0.1 --window 16 --entries 2 --transport " + carrier)
                        .split(" "));

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(out.toString().strip())
                .matches(carrier + " size=128 entries=2 n=\\d+  \\d+ msg/s  [\\d.]+ MB/s  cpu [\\d.]+ us/msg" + WIRE);
    }

    @ParameterizedTest
    @CsvSource({
        "replay --peer-compression zstd, replay n=\\d+  \\d+ msg/s",
        "throughput --random --peer-compression zstd --peer-checksums off, size=128 .* MB/s",
        "throughput --callback-executor --proposals, size=128 .* MB/s",
        "throughput --callback-executor --groups 64, size=128 .* MB/s"
    })
    void shouldPrintResultWithOptions(String command, String line) {
        int status = run((command + " --runs 1 --warm-up 0 --seconds 0.1").split(" "));

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(out.toString().strip()).matches("rafthttp " + line + "  cpu [\\d.]+ us/msg" + WIRE);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "SIDECAR") // Sidecars need a nested Maven build.
    void shouldPrintLatencyAndRatesInMixedMode(Carrier carrier) {
        int status = run(("mixed --runs 1 --warm-up 0 --size 100000 --seconds 0.1 --transport " + carrier).split(" "));

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(out.toString().strip())
                .matches(carrier + " mixed size=100000 rate=200 n=\\d+ p50=.*us  \\d+ msg/s  [\\d.]+ MB/s");
    }

    @ParameterizedTest
    @EnabledOnOs(OS.LINUX) // Context switches can be counted only on Linux.
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "SIDECAR") // Sidecars need a nested Maven build.
    void shouldPrintLatencyAndCpuInPacedMode(Carrier carrier) {
        int status = run(("paced --runs 1 --warm-up 0 --seconds 1 --rate 200 --transport " + carrier).split(" "));

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(out.toString().strip())
                .matches(carrier + " paced size=128 rate=200 n=\\d+ p50=[\\d.]+us p99=[\\d.]+us p999=[\\d.]+us"
                        + " max=[\\d.]+us  cpu [\\d.]+ us/msg  [\\d.]+ switches/msg");
    }

    @ParameterizedTest
    @ValueSource(strings = {"throughput --seconds 0.1", "peers --to 2 --factor 2 --count 10"})
    void shouldStartOneRunPerInputLine(String command) {
        InputStream own = System.in;
        System.setIn(new ByteArrayInputStream("\n\n".getBytes(StandardCharsets.US_ASCII)));
        int status;
        try {
            status = run((command + " --warm-up 0 --on-demand --runs 9").split(" "));
        } finally {
            System.setIn(own);
        }

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        List<String> lines = out.toString().lines().toList();
        assertThat(lines).filteredOn("ready"::equals).hasSize(3);
        assertThat(lines).endsWith("ready");
        assertThat(lines.subList(lines.indexOf("ready"), lines.size()))
                .filteredOn(line -> !line.equals("ready") && !line.contains("peers="))
                .hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"--from 1 --to 2, 1", "--from 1 --to 2, 2"})
    void shouldPrintOneLinePerPeerCount(String range, int peers) {
        int status = run(("peers --count 200 --warm-up 0 " + range).split(" "));

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(out.toString().lines())
                .hasSize(3)
                .anyMatch(line -> line.matches(
                        "rafthttp peers=" + peers + " size=128 window=2048 n=200  .* msg/s .* cpu .* us/msg"
                                + "  threads [1-9]\\d*  heap \\d+ KiB/peer"))
                .last()
                .asString()
                .matches("rafthttp with 2 peers: \\d+ messages per second in total, [\\d.]+ us of CPU per message,"
                        + " \\d+ KiB of heap per peer\\. Compared with the 1-peer run:"
                        + " .* x the CPU per message, -?\\d+ additional threads\\.");
    }

    @Test
    @EnabledOnOs(OS.LINUX) // Context switches can be counted only on Linux.
    void shouldCompareWritePerformanceAcrossTransports() {
        int status = run(
                "writes",
                "--stores=go-etcd,go-etcd-merged,go-sidecar",
                "--launcher=" + Checkout.resolve("apps/dist/target/rafthttp/bin/rafthttp"),
                "--log=disk",
                "--writers=1,4",
                "--first=1",
                "--warm-up=0",
                "--seconds=1",
                "--rounds=1");

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(out.toString().replaceAll("(?<=\\| )\\d[\\d,.]*(?= \\|)", "N"))
                .contains(
                        "| etcd | etcd, merged | sidecars | sidecars ÷ etcd |",
                        "| 4 writers, cold: writes/s | N | N | N |",
                        "| 4 writers: peak resident memory per sidecar, MiB |  |  | N |  |",
                        "| 1 writer: wake-ups of the leader's sidecar per write |  |  | N |  |");
    }

    @Test
    void shouldCompareLatencyAndReadsOverDelayedLink() {
        int status = run(("writes --stores=microraft-groups,sofajraft --log=disk --round-trips=10 --writers=2"
                        + " --rate=100 --readers=2 --follower --first=0 --warm-up=0 --seconds=1 --rounds=1")
                .split(" "));

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(out.toString().replaceAll("(?<=\\| )\\d[\\d,.]*(?= \\|)", "N"))
                .contains(
                        "| 10 ms, 2 writers: writes/s | N | N |",
                        "| 10 ms, 100 writes/s: p50, ms | N | N |",
                        "| 10 ms, 2 readers: reads/s | N | N |",
                        "| 10 ms, 2 writers at a follower: writes/s | N |  |",
                        "| 10 ms, 2 readers at a follower: reads/s | N | N |");
    }

    @ParameterizedTest
    @EnumSource
    void shouldMeasureFailover(ClusterKind kind) {
        Path launcher = Checkout.resolve("apps/dist/target/rafthttp/bin/rafthttp");

        int status = run("failover", "--clusters=" + kind, "--groups=2", "--rounds=1", "--launcher=" + launcher);

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(out.toString().replaceAll("(?<=\\| )\\d[\\d,.]*(?= \\|)", "N"))
                .contains(
                        kind.supports(Fault.RESTART)
                                ? List.of(
                                        "| killed, ms | suspended, ms | restarted, ms | failed requests in all restarts |",
                                        "| N | N | N | N |")
                                : List.of("| killed, ms | suspended, ms |\n", "| N | N |"));
    }

    @Test
    void shouldFailNoRequestWhenServiceRestartsItsLeader() {
        int status = run("failover --clusters=microraft,ratis --faults=restart --groups=1,2 --rounds=2".split(" "));

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(err.toString()).contains("Apache Ratis: skipped");
        assertThat(out.toString().lines())
                .filteredOn(line -> line.startsWith("| MicroRaft"))
                .hasSize(2)
                .allMatch(line -> line.endsWith("| 0 |"));
    }

    @Test
    void shouldMeasureWritesAndCatchUpOnSlowLink() {
        int status = run("wan", "--quick", "--rounds=1");

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(out.toString().replaceAll("(?<=\\| )\\d[\\d,.]*(?= \\|)", "N"))
                .contains(
                        "| 64 writers: writes/s | N | N |",
                        "| 5 MiB snapshot, up to 3 resets 4 s apart: time to catch up, s | N | N |");
    }

    @Test
    void shouldCompareSnapshotsWithEtcd() {
        int status = run(
                "compare --quick --rounds=2 --scenario=snapshot,first-snapshot --contenders=rafthttp,etcd".split(" "));

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(err.toString()).contains("rafthttp snapshot size=8388608", "go snapshot size=8388608");
        assertThat(out.toString().replaceAll("\\d[\\d,.]*", "N").lines())
                .filteredOn(line -> line.startsWith("| MB/s | N (N–N) | N (N–N) |"))
                .hasSize(2);
    }

    @Test
    void shouldDeliverWholeSnapshotThroughSidecars() {
        int status = run("compare --quick --rounds=2 --scenario=snapshot --contenders=sidecars".split(" "));

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(err.toString().lines())
                .filteredOn(line -> line.contains("sidecar snapshot size=8388608"))
                .hasSize(2);
    }

    @Test
    void shouldFailBeforeMeasuringWhenContenderCannotBeBuilt(@TempDir Path empty) {
        Command.Result result = Command.of(
                        Jvm.JAVA,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "compare",
                        "--contenders=rafthttp,etcd-3-4")
                .env("PATH", empty)
                .run();

        assertThat(result.status()).isEqualTo(CommandLine.ExitCode.SOFTWARE);
        assertThat(result.output())
                .contains("cannot build the benchmark of etcd 3.4: go not found")
                .doesNotContain("msg/s");
    }

    @Test
    void shouldNotResumeReportOfAnotherCommit(@TempDir Path directory) throws IOException {
        Path record = directory.resolve(Results.FILE);
        Files.createDirectories(record.getParent());
        Files.writeString(record, "commit\tother\n");

        assertThat(run("report", "--resume", "--out=" + directory)).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(err.toString()).contains("cannot resume: 'commit' is other");
    }

    @Test
    void shouldRunEachCodecBenchmarkUnderJmh(@TempDir Path directory) {
        Path results = directory.resolve("results.csv");

        int status =
                run(("jmh -- -foe true -f 0 -wi 0 -i 1 -r 10ms -p entries=1 -p size=128 -rff " + results).split(" "));

        assertThat(status).as(err.toString()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(results).content().contains(".encode", ".decode", ".rebuild");
    }

    @ParameterizedTest
    @CsvSource({
        "throughput --size 7, --size must be at least 8",
        "throughput --entries 0, --entries must be at least 1",
        "throughput --window 0, --window must be at least 1",
        "throughput --transport pigeon, pigeon",
        "replay --transport grpc --peer-compression zstd, cannot be used with --transport grpc",
        "paced --rate 0, --rate must be at least 1",
        "mixed --seconds 0, --seconds must be greater than 0",
        "peers --from 3 --to 2, --to must be at least 3",
        "compare --rounds 0, --rounds must be at least 1",
        "compare --scenario nothing, nothing",
        "compare --contenders pigeon, pigeon",
        "compare --scenario snapshot --contenders grpc, none of the contenders [grpc] runs",
        "snapshot --file nothing, --file nothing is not a file",
        "snapshot --file pom.xml --transport grpc, cannot be sent with --transport grpc",
        "report --rounds 1, --rounds must be at least 2",
        "paced --seconds 0, --seconds must be at least 1",
        "writes --writers 0, --writers must be at least 1",
        "writes --stores pigeon, pigeon",
        "writes --rate 100, need --stores microraft-groups or sofajraft",
        "failover --members 2, --members must be at least 3",
        "failover --round-trip 40, need --clusters microraft",
    })
    void shouldRejectInvalidArgument(String arguments, String expectedError) {
        int status = run(arguments.split(" "));

        assertThat(status).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(err.toString()).contains(expectedError);
        assertThat(out.toString()).isEmpty();
    }
}
