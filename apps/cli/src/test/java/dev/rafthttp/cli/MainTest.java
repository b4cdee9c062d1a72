package dev.rafthttp.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Help;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class MainTest {
    private static final String LAB = "a=http://127.0.0.1:11380,b=http://127.0.0.1:11381,c=http://127.0.0.1:11382";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final Map<String, String> environment = new HashMap<>();

    @TempDir
    private Path directory;

    private int run(String... args) {
        return Main.run(args, environment, print(out), print(err), new CountDownLatch(1));
    }

    private static PrintStream print(ByteArrayOutputStream bytes) {
        return new PrintStream(bytes, true, StandardCharsets.UTF_8);
    }

    private List<String> outLines() {
        return out.toString(StandardCharsets.UTF_8).lines().toList();
    }

    private List<String> errLines() {
        return err.toString(StandardCharsets.UTF_8).lines().toList();
    }

    private String file(String content) throws IOException {
        return Files.writeString(directory.resolve("rafthttp.yaml"), content).toString();
    }

    @Test
    void shouldPrintEtcdCompatibleIds() {
        int status = run("member-id", "--name", "b", "--initial-cluster", LAB, "--initial-cluster-token", "lab");

        assertThat(status).isZero();
        assertThat(outLines()).containsExactly("member 2d6ad8dfaeaf7635", "cluster fa382b6b47c3c31");
        assertThat(errLines()).isEmpty();
    }

    /** TestMemberID in clients/go/hashicorpraft has the same cases. */
    @ParameterizedTest
    @CsvSource({
        "a, a",
        "10, 10",
        "ffffffffffffffff, ffffffffffffffff",
        "node-1, 35971be6e9bb024a",
        "0, 5feceb66ffc86f38",
        "0a, 6856c5a3a26b5a3f",
        "A, 559aead08264d579",
        "10000000000000000, 139eb39367570781",
        "nœud, 5680e65a2010d83f"
    })
    void shouldPrintMemberIdWhenServerIdIsGiven(String serverId, String member) {
        assertThat(run("member-id", "--server-id", serverId)).isZero();
        assertThat(outLines()).containsExactly("member " + member);
    }

    @Test
    void shouldPrintUnsignedIdsWhenDecimalOptionIsSet() {
        int status = run("member-id", "--decimal", "--name=c", "--initial-cluster", LAB, "--initial-cluster-token=lab");

        assertThat(status).isZero();
        assertThat(outLines()).containsExactly("member 13793979767462169426", "cluster 1126888052996455473");
    }

    @Test
    void shouldPreferCommandLineOverEnvironmentOverConfigFile() throws IOException {
        String config = file("name: a\ninitial-cluster: " + LAB + "\ninitial-cluster-token: lab\n");

        assertThat(run("member-id", "--config-file", config)).isZero();
        environment.put("RAFTHTTP_NAME", "b");
        assertThat(run("member-id", "--config-file", config)).isZero();
        assertThat(run("member-id", "--config-file", config, "--name", "c")).isZero();

        assertThat(outLines())
                .filteredOn(line -> line.startsWith("member"))
                .containsExactly("member 2d1b1a9e7e94b7cb", "member 2d6ad8dfaeaf7635", "member bf6e0f83ce820b52");
    }

    @Test
    void shouldTreatEmptyEnvironmentVariableAsUnset() throws IOException {
        environment.put("RAFTHTTP_INITIAL_CLUSTER_TOKEN", "");
        environment.put("RAFTHTTP_NAME", "");
        environment.put("RAFTHTTP_CONFIG_FILE", "");
        environment.put("RAFTHTTP_NO_OPTION", "");

        assertThat(run("member-id", "--initial-cluster", LAB, "--config-file", file("name: a\n")))
                .isZero();
        environment.clear();
        assertThat(run("member-id", "--initial-cluster", LAB, "--name", "a")).isZero();

        assertThat(errLines()).isEmpty();
        assertThat(outLines().subList(0, 2)).isEqualTo(outLines().subList(2, 4));
    }

    @Test
    void shouldWarnWhenEnvironmentVariableIsUnrecognized() {
        environment.put("RAFTHTTP_INITIAL_CLUSTR", "x");
        environment.put("RAFTHTTP_CONFIG", "x");
        environment.put("RAFTHTTP_ADVERTISE_URL", "http://127.0.0.1:1");
        environment.put("RAFTHTTP_JAVA_OPTS", "-Xmx1g");
        environment.put("ETCD_NAME", "x");

        assertThat(run("member-id", "--name=a", "--initial-cluster=" + LAB)).isZero();

        assertThat(errLines())
                .containsExactly(
                        "rafthttp member-id: warning: ignoring unrecognized environment variable"
                                + " RAFTHTTP_ADVERTISE_URL",
                        "rafthttp member-id: warning: ignoring unrecognized environment variable RAFTHTTP_CONFIG",
                        "rafthttp member-id: warning: ignoring unrecognized environment variable"
                                + " RAFTHTTP_INITIAL_CLUSTR");
    }

    @ParameterizedTest
    @ValueSource(strings = {"sidecar", "relay", "tap", "decode", "member-id"})
    void shouldPrintOnlyVersionWhenRequested(String command) {
        environment.put("RAFTHTTP_NO_OPTION", "x");

        assertThat(run(command, "--version")).isZero();

        assertThat(outLines()).singleElement().asString().matches("rafthttp \\d+\\.\\d+\\.\\d+.*");
        assertThat(errLines()).isEmpty();
    }

    static Stream<String> commands() {
        return Main.commands(System.out, System.err, new CountDownLatch(0)).stream()
                .map(MainTest::name);
    }

    private static String name(Object command) {
        return command.getClass().getAnnotation(CommandLine.Command.class).name();
    }

    @ParameterizedTest
    @MethodSource("commands")
    void shouldDocumentEveryOptionUsedInExamples(String command) {
        assertThat(run(("help " + command).split(" ", -1))).isZero();

        String[] parts = out.toString(StandardCharsets.UTF_8).split("\nOptions:\n", 2);
        assertThat(parts[0]).contains("Examples:", "rafthttp " + command);
        assertThat(parts[0].substring(parts[0].indexOf("Examples:")).split("\\s+", -1))
                .filteredOn(word -> word.matches("--[a-z-]+"))
                .allMatch(option -> Pattern.compile("(?m)^  " + option + "\\s")
                        .matcher(parts[1])
                        .find());
        assertThat(parts[1]).contains("--config-file FILE", "Exit status:").doesNotContain("${", "%%", "%n");
    }

    @ParameterizedTest
    @MethodSource("commands")
    void shouldNotSplitWordsWhenWrappingHelp(String command) {
        assertThat(run((command + " --help").split(" ", -1))).isZero();

        CommandLine line = Commands.tree(Main.commands(System.out, System.err, new CountDownLatch(0)), List.of());
        for (String word : command.split(" ", -1)) {
            line = line.getSubcommands().get(word);
        }
        List<String> printed = List.of(out.toString(StandardCharsets.UTF_8).split("\\s+", -1));
        assertThat(line.getCommandSpec().args())
                .allSatisfy(each ->
                        assertThat(printed).contains(Help.description(each).split(" ", -1)));
    }

    @Test
    void shouldPrintHelpWhenEnvironmentIsInvalid() {
        environment.put("RAFTHTTP_NODE_TOKEN_FILE", "absent");
        environment.put("RAFTHTTP_CONFIG_FILE", "absent");

        assertThat(run("sidecar", "--help")).isZero();
    }

    @Test
    void shouldListCommandsWhenHelpHasNoArgument() {
        assertThat(run("help")).isZero();

        assertThat(outLines())
                .anyMatch(line -> line.startsWith("  sidecar "))
                .anyMatch(line -> line.startsWith("  decode "));
    }

    @Test
    void shouldEnableFlagWhenSetInBothCommandLineAndEnvironment() {
        environment.put("RAFTHTTP_DECIMAL", "true");

        assertThat(run("member-id", "--decimal", "--name=c", "--initial-cluster", LAB, "--initial-cluster-token=lab"))
                .isZero();
        assertThat(outLines()).contains("member 13793979767462169426");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        member-id --naem a | Did you mean: --name?
        sidecar --crl-file | Did you mean: --peer-crl-file?
        member             | Did you mean: rafthttp member-id?
        sidcar             | rafthttp sidecar
        """)
    void shouldSuggestCorrectionWhenNameIsMisspelled(String arguments, String suggestion) {
        assertThat(run(arguments.split(" ", -1))).isEqualTo(2);

        assertThat(errLines()).hasSize(3).element(1).asString().contains(suggestion);
    }

    @ParameterizedTest
    @CsvSource({"dmeo, demo", "help ndoe, node"})
    void shouldSuggestLauncherCommandWhenRunFromCheckout(String arguments, String command) {
        environment.put("RAFTHTTP_LAUNCHER_COMMANDS", "demo,node");

        assertThat(run(arguments.split(" ", -1))).isEqualTo(2);

        assertThat(errLines()).contains("Did you mean: rafthttp " + command + "?");
    }

    @ParameterizedTest
    @CsvSource({"dmeo", "restart", "sidecar --pepper"})
    void shouldSuggestNothingWhenNoNameIsSimilar(String arguments) {
        assertThat(run(arguments.split(" ", -1))).isEqualTo(2);

        assertThat(errLines()).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        sidcar --name a  | rafthttp: unknown command "sidcar"
        help frobnicate  | rafthttp: unknown command "frobnicate"
        member-id a b    | rafthttp member-id: unexpected argument "a"
        member-id --naem | rafthttp member-id: Unknown option: '--naem'
        """)
    void shouldNameKindOfWordWhenItIsNotRecognized(String arguments, String error) {
        assertThat(run(arguments.split(" ", -1))).isEqualTo(2);

        assertThat(errLines().get(0)).isEqualTo(error);
    }

    @Test
    void shouldRejectDuplicateOption() {
        assertThat(run("sidecar", "--shutdown-grace=1s", "--shutdown-grace=2s")).isEqualTo(2);
        assertThat(errLines()).singleElement().asString().contains("--shutdown-grace", "only once");
    }

    @Test
    void shouldReadConfigFilePathFromEnvironment() throws IOException {
        environment.put(
                "RAFTHTTP_CONFIG_FILE",
                file("name: a\ninitial-cluster-token: lab\ninitial-cluster:\n  - a=http://127.0.0.1:11380\n"
                        + "  - b=http://127.0.0.1:11381\n  - c=http://127.0.0.1:11382\n"));

        assertThat(run("member-id")).isZero();
        assertThat(outLines()).containsExactly("member 2d1b1a9e7e94b7cb", "cluster fa382b6b47c3c31");
    }

    @Test
    void shouldRejectUnknownConfigKey() throws IOException {
        String config = file("name: a\ninitial-clutser: x\n");

        assertThat(run("member-id", "--config-file", config, "--initial-cluster", LAB))
                .isEqualTo(2);
        assertThat(errLines())
                .containsExactly(
                        "rafthttp member-id: --config-file \"" + config + "\": line 2: unknown option initial-clutser");
    }

    @ParameterizedTest
    @ValueSource(strings = {"snapshot-dir", "peer-crl-file", "node-token-file"})
    void shouldRejectEmptyPathInConfigFile(String option) throws IOException {
        assertThat(run("sidecar", "--config-file", file(option + ": ''\n"))).isEqualTo(2);

        assertThat(errLines()).singleElement().asString().contains("--" + option, "the path is empty");
    }

    @Test
    void shouldReadConfigValuesAsStrings() throws IOException {
        String config = file("name: no\ninitial-cluster-token: 1.10\ninitial-cluster: no=http://127.0.0.1:11380\n");

        assertThat(run("member-id", "--config-file", config)).isZero();
        assertThat(run(
                        "member-id",
                        "--name=no",
                        "--initial-cluster=no=http://127.0.0.1:11380",
                        "--initial-cluster-token=1.10"))
                .isZero();

        assertThat(errLines()).isEmpty();
        assertThat(outLines().subList(0, 2)).isEqualTo(outLines().subList(2, 4));
    }

    @Test
    void shouldNotParseConfigIdsAsYamlNumbers() throws IOException {
        String config = file("member-id: 010\ncluster-id: 1_0\npeer: [010=http://127.0.0.1:1]\n");

        assertThat(run("sidecar", "--config-file", config)).isEqualTo(2);

        assertThat(errLines())
                .singleElement()
                .asString()
                .startsWith("rafthttp sidecar: --cluster-id \"1_0\": expected 1 to 16 hexadecimal digits");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        name: a\\nname: b              | line 2: duplicate key name
        name: a\\n"name": a            | line 2: duplicate key name
        name: a\\nx: 1\\nx: 2         | line 3: duplicate key x
        name:\\n  b: c                | line 2: expected a value or a list of values for name
        name: [a, [b]]                | line 1: expected a value or a list of values for name
        name: &x [*x]                 | line 1: expected a value or a list of values for name
        name: a\\n? [b]\\n: c         | line 2: expected an option name
        name: a\\n---\\nname: b       | line 2: invalid YAML
        name: *x                      | line 1: invalid YAML
        name: a\\n<<: {x: y}          | line 2: expected a value or a list of values for <<
        """)
    void shouldReportLineNumberWhenConfigIsInvalid(String content, String expected) throws IOException {
        String config = file(content.replace("\\n", "\n"));

        assertThat(run("member-id", "--name=a", "--initial-cluster=" + LAB, "--config-file", config))
                .isEqualTo(2);

        assertThat(errLines().get(0)).startsWith("rafthttp member-id: --config-file \"" + config + "\": " + expected);
    }

    @Test
    void shouldRejectYamlAliasBomb() throws IOException {
        StringBuilder bomb = new StringBuilder("a0: &a0 [x, x]\n");
        for (int i = 1; i < 60; i++) {
            bomb.append("a")
                    .append(i)
                    .append(": &a")
                    .append(i)
                    .append(" [*a")
                    .append(i - 1)
                    .append(", *a")
                    .append(i - 1)
                    .append("]\n");
        }

        assertThat(run("member-id", "--name=a", "--initial-cluster=" + LAB, "--config-file", file(bomb.toString())))
                .isEqualTo(2);

        assertThat(errLines()).singleElement().asString().contains("Number of aliases for non-scalar nodes exceeds");
    }

    @Test
    void shouldFailWhenConfigFileIsMissingOrMalformed() throws IOException {
        String missing = directory.resolve("none.yaml").toString();

        assertThat(run("member-id", "--name=a", "--initial-cluster=" + LAB, "--config-file=" + missing))
                .isEqualTo(2);
        assertThat(run("member-id", "--name=a", "--initial-cluster=" + LAB, "--config-file=" + file("a: [")))
                .isEqualTo(2);

        assertThat(errLines()).hasSize(2);
        assertThat(errLines().get(0)).contains("--config-file \"" + missing + "\": no such file");
        assertThat(errLines().get(1)).contains("invalid YAML");
    }

    @Test
    void shouldReportMissingRequiredOption() {
        assertThat(run("member-id")).isEqualTo(2);
        assertThat(errLines())
                .containsExactly("rafthttp member-id: missing --initial-cluster: specify NAME=URL for every member");
    }

    @Test
    void shouldMergeTlsOptionsFromEnvironmentAndConfigFile() throws IOException {
        String config = file("peer-key-file: " + directory.resolve("a.key") + "\npeer-client-cert-auth: true\n");
        environment.put("RAFTHTTP_PEER_CERT_FILE", directory.resolve("a.pem").toString());

        int status =
                run("sidecar", "--config-file=" + config, "--name=a", "--initial-cluster=a=http://127.0.0.1:11380");

        assertThat(status).isEqualTo(2);
        assertThat(errLines())
                .containsExactly("rafthttp sidecar: --peer-client-cert-auth requires --peer-trusted-ca-file");
    }

    @Test
    void shouldDeriveSameIdsWhenSchemeIsUppercase() {
        int status = run(
                "member-id",
                "--name=b",
                "--initial-cluster",
                LAB.replace("http", "HTTP"),
                "--initial-cluster-token=lab");

        assertThat(status).isZero();
        assertThat(outLines()).containsExactly("member 2d6ad8dfaeaf7635", "cluster fa382b6b47c3c31");
    }

    @Test
    void shouldPrintOneLineWhenCommandThrowsUnexpectedException() {
        @CommandLine.Command(name = "failing")
        class Failing implements Callable<Integer> {
            @Override
            public Integer call() {
                throw new IllegalStateException("cannot start API", new IOException("Too many open files"));
            }
        }

        int status =
                Commands.run(new String[] {"failing"}, environment, print(out), print(err), List.of(new Failing()));

        assertThat(status).isOne();
        assertThat(errLines())
                .containsExactly("rafthttp failing: command failed: cannot start API: Too many open files");
    }

    @Test
    void shouldNotExpandArgumentFiles() {
        int status = run("member-id", "@.");

        assertThat(status).isEqualTo(2);
        assertThat(errLines()).anyMatch(line -> line.contains("@."));
    }
}
