package dev.rafthttp.system.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Samples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts each example store on data that an earlier commit wrote, which is converted first if its log has version 1. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class StoredDataIT {
    private static final String LOG_VERSION_1 = "61054d19b";

    /** Contains the member logs. Kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    /**
     * A store that had forgotten its term would begin again with 1 or 2. The sharded store reports only the sum of its
     * groups' elections.
     */
    @ParameterizedTest
    @CsvSource({
        "9380d353b, ETCD_RAFT,      term,      5",
        "9380d353b, SHARDED,        elections, 14",
        "9380d353b, HASHICORP_RAFT, term,      5",
        "9380d353b, RAFT_RS,        term,      5",
        "9380d353b, OPENRAFT,       term,      4",
        "9380d353b, PYTHON_RAFT,    term,      5",
        "9380d353b, MICRORAFT,      term,      4",
        "6de32eafd, OPENRAFT,       term,      4",
        "6de32eafd, PYTHON_RAFT,    term,      5",
        "6de32eafd, MICRORAFT,      term,      4",
        "61054d19b, ETCD_RAFT,      term,      5",
        "61054d19b, SHARDED,        elections, 14",
        "61054d19b, RAFT_RS,        term,      5",
        "61054d19b, OPENRAFT,       term,      4",
    })
    void shouldKeepKeysAndTerm(String commit, ExampleStore store, String termField, long storedTerm)
            throws IOException {
        Path program = store.build(directory);
        String[] options = store == ExampleStore.SHARDED ? new String[] {"--groups=4"} : new String[0];
        try (RaftMember member = new RaftMember("1", directory)) {
            prepare(commit, store.toString(), directory.resolve("1/data"));
            member.startSidecar();

            member.startNode(program, "1=" + member.peers(), options);

            Samples.keys()
                    .forEach((key, value) -> assertThat(member.requestUntilOk("GET", "/kv/" + key, ""))
                            .isEqualTo(value));
            assertThat(member.status().get(termField).getAsLong()).isGreaterThanOrEqualTo(storedTerm);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"9380d353b", LOG_VERSION_1})
    void shouldKeepLinesAndTermOfJavaRaft(String commit) throws IOException {
        prepare(commit, "java-raft", directory.resolve("data"));
        TestCa ca = new TestCa("CA");
        TestCa.Issued issued = ca.issue("1", "127.0.0.1");
        Files.writeString(directory.resolve("ca.pem"), ca.pem());
        Files.writeString(directory.resolve("1.pem"), issued.certificatePem());
        Files.writeString(directory.resolve("1.key"), issued.keyPem());
        Path target = Checkout.resolve("examples/java-raft/target");
        Command member = Command.of(
                Jvm.JAVA,
                "-cp",
                target.resolve("classes") + ":" + target.resolve("lib") + "/*",
                "dev.rafthttp.examples.raft.Main",
                "1",
                "data",
                "1.pem",
                "1.key",
                "ca.pem",
                "https://127.0.0.1:" + FreeUrls.next().getPort());
        CRC32C lines = new CRC32C();
        lines.update(IntStream.rangeClosed(1, 120)
                .mapToObj(i -> "line-" + i + "\n")
                .collect(Collectors.joining())
                .getBytes(UTF_8));

        try (ChildProcess process = member.in(directory).start(directory.resolve("node.log"))) {
            await().atMost(RaftMember.TIMEOUT)
                    .failFast(() ->
                            assertThat(process.isAlive()).as(process::output).isTrue())
                    .untilAsserted(() -> assertThat(process.output())
                            .contains("leader in term 5", "120 lines, checksum %08x".formatted(lines.getValue())));
        }
    }

    private static void prepare(String commit, String store, Path data) throws IOException {
        String sample = commit + "/" + store;
        if (commit.equals(LOG_VERSION_1)) {
            ConvertLogIT.convert(store.replace("sharded", "etcd-raft"), Samples.path(sample), data)
                    .check();
        } else {
            Samples.copy(sample, data);
        }
    }
}
