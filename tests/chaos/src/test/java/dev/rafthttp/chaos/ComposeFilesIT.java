package dev.rafthttp.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** Verifies that common Compose versions accept the compose files and that the files define the required services. */
@Tag("chaos")
class ComposeFilesIT {
    private static final Path ROOT = Checkout.root();

    static Stream<Kind> builtIn() {
        return Stream.of(Kind.values()).filter(kind -> kind != Kind.OWN);
    }

    /** Returns each compose file paired with Debian's docker-compose 1.29 and with the current Compose plugin. */
    static Stream<Arguments> programsAndFiles() {
        return Stream.of("docker-compose", "docker compose")
                .flatMap(program -> builtIn().map(kind -> Arguments.of(program, kind)));
    }

    @ParameterizedTest(name = "{0} {1}")
    @MethodSource("programsAndFiles")
    void shouldParseWithoutWarnings(String program, Kind kind) {
        List<Object> words = new ArrayList<>(List.of("env"));
        words.addAll(kind.environment());
        words.addAll(List.of(program.split(" ")));
        kind.files().forEach(file -> words.addAll(List.of("--file", ROOT.resolve(file))));
        words.add("config");

        Command.Result result = Command.of(words).run();

        assertThat(result.stderr()).isEmpty();
        assertThat(result.status()).isZero();
        assertThat(result.stdout()).contains(kind.node("a"), kind.sidecar("c"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"docker-compose", "docker compose"})
    void shouldLeaveNoPlainPeerUrlWhenTlsFileIsAdded(String program) {
        List<String> words = new ArrayList<>(List.of(program.split(" ")));
        words.addAll(List.of("--file", "docker-compose.yml", "--file", Kind.TLS_FILE, "config"));

        Map<String, Object> merged = new Yaml().load(Command.of(words).in(ROOT).check());

        assertThat(merged.get("services"))
                .asString()
                .contains("https://sidecar-a:2380")
                .doesNotContainPattern("http://[^:]+:2380");
    }

    /** The default must stay, because existing volumes belong to the IDs that derive from it. */
    @ParameterizedTest
    @CsvSource({"'', etcd-cluster", "staging, staging"})
    void shouldGiveEveryServiceSameClusterToken(String given, String expected) {
        String config = Command.of("docker", "compose", "--file", "docker-compose.yml", "config")
                .env("CLUSTER_TOKEN", given)
                .in(ROOT)
                .check();
        Map<String, Map<String, Map<String, Map<String, String>>>> merged = new Yaml().load(config);

        assertThat(merged.get("services").values())
                .hasSize(6)
                .allSatisfy(service -> assertThat(service.get("environment"))
                        .containsEntry("RAFTHTTP_INITIAL_CLUSTER_TOKEN", expected));
    }

    @ParameterizedTest
    @EnumSource
    void shouldDefineServicesForEachMember(Kind kind) throws Exception {
        Map<String, Map<String, Map<String, Object>>> file = parse(kind);

        assertThat(file.get("services").keySet())
                .isEqualTo(new TreeSet<>(Stream.of("a", "b", "c", "d")
                        .limit(kind.hasMembershipChanges() || kind == Kind.KV_SHARDED ? 4 : 3)
                        .flatMap(name -> Stream.of(kind.node(name), kind.sidecar(name)))
                        .toList()));
        assertThat(file.get("networks")).containsKey("peers");
        assertThat(file)
                .as("Compose 2 warns about the version key, and Compose 1.29 does not require it")
                .doesNotContainKey("version");
    }

    /** With Docker's containerd image store, parallel builds of one tag fail with "image already exists". */
    @ParameterizedTest
    @MethodSource("builtIn")
    void shouldBuildEachImageOnce(Kind kind) throws Exception {
        var services = parse(kind).get("services").values();
        Stream<Object> images = services.stream().map(service -> service.get("image"));

        assertThat(services)
                .filteredOn(service -> service.containsKey("build"))
                .extracting("image")
                .containsExactlyInAnyOrderElementsOf(images.distinct().toList());
        assertThat(services).extracting("pull_policy").containsOnly("never");
    }

    @Test
    void shouldGiveUsersNodesNothingToRun() throws Exception {
        assertThat(parse(Kind.OWN).get("services")).allSatisfy((name, service) -> {
            if (name.startsWith("node-")) {
                assertThat(service).doesNotContainKeys("image", "build", "entrypoint", "command");
            }
        });
    }

    /** Returns the kind's first file, with the services of the others merged into it. */
    private static Map<String, Map<String, Map<String, Object>>> parse(Kind kind) throws IOException {
        Map<String, Map<String, Map<String, Object>>> merged = new HashMap<>();
        for (String name : kind.files()) {
            Map<String, Map<String, Map<String, Object>>> file =
                    new Yaml().load(Files.readString(ROOT.resolve(name), StandardCharsets.UTF_8));
            file.forEach(merged::putIfAbsent);
            file.get("services")
                    .forEach((service, settings) -> merged.get("services")
                            .computeIfAbsent(service, any -> new HashMap<>())
                            .putAll(Map.copyOf(settings)));
        }
        return merged;
    }
}
