package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Toolchains;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Validates docs/sidecar-api.yaml against a running sidecar, using schemathesis and two generated clients. */
@Tag("api-clients")
class ApiClientsIT extends SidecarPair {
    private static final Path DOCUMENT = Checkout.resolve("docs/sidecar-api.yaml");
    private static final Path CLIENTS = Checkout.resolve("tests/system/src/test/api-clients");
    private static final String SEED = "20261130";
    private static final String REQUESTS_PER_OPERATION = "25";

    private final Path tools = Toolchains.CACHE.resolve("api-tools");

    @BeforeEach
    void startSidecars() throws Exception {
        assertThat(tools)
                .as("API tools directory (run .ci/install api-clients)")
                .isDirectory();
        // Run the command line, which supplies the responses of the disabled testing features.
        ChildProcess sidecar = commandOfA(List.of(), nodeA).start(directory.resolve("a.log"));
        running.add(sidecar);
        sidecar.awaitHealthy(nodeA);
        attach(optionsOfA());
        b();
        awaitStreams();
    }

    private static void run(Path directory, Map<String, String> environment, List<String> command) {
        Command.of(command)
                .in(directory)
                .env(environment)
                .timeout(Duration.ofMinutes(8))
                .check();
    }

    private String tool(String path) {
        return tools.resolve(path).toString();
    }

    private String client(String file) {
        return CLIENTS.resolve(file).toString();
    }

    @Test
    void shouldPassSchemathesisChecks() throws Exception {
        run(
                directory,
                Map.of("SCHEMATHESIS_HOOKS", "hooks", "PYTHONPATH", CLIENTS.toString(), "PYTHONDONTWRITEBYTECODE", "1"),
                List.of(
                        tool("python/bin/schemathesis"),
                        "--config-file=" + client("schemathesis.toml"),
                        "run",
                        DOCUMENT.toString(),
                        "--url=" + nodeA,
                        "--checks=all",
                        "--max-examples=" + REQUESTS_PER_OPERATION,
                        "--seed=" + SEED,
                        "--request-timeout=30",
                        "--no-color"));
    }

    @Test
    void shouldWorkWithGeneratedPythonClient() throws Exception {
        Path generated = Files.createDirectories(directory.resolve("python"));
        run(
                generated,
                Map.of("PATH", tool("python/bin") + ":" + System.getenv("PATH")),
                List.of(
                        tool("python/bin/openapi-python-client"),
                        "generate",
                        "--meta=none",
                        "--fail-on-warning",
                        "--path=" + DOCUMENT,
                        "--output-path=" + generated.resolve("node_side")));

        run(
                generated,
                Map.of("PYTHONPATH", generated.toString(), "PYTHONDONTWRITEBYTECODE", "1"),
                List.of(tool("python/bin/python"), client("client.py"), nodeA.toString(), nodeB.toString()));
    }

    @Test
    void shouldWorkWithGeneratedTypeScriptClient() throws Exception {
        Path generated = Files.createDirectories(directory.resolve("typescript"));
        Files.createSymbolicLink(generated.resolve("node_modules"), tools.resolve("node_modules"));
        Files.writeString(generated.resolve("package.json"), "{\"type\": \"module\"}");
        Files.copy(CLIENTS.resolve("client.ts"), generated.resolve("client.ts"));
        run(
                generated,
                Map.of(),
                List.of(
                        "node",
                        tool("node_modules/openapi-typescript/bin/cli.js"),
                        DOCUMENT.toString(),
                        "--output=node-side.ts"));
        run(
                generated,
                Map.of(),
                List.of(
                        "node",
                        tool("node_modules/typescript/bin/tsc"),
                        "--strict",
                        "--noUncheckedIndexedAccess",
                        // Skip the slow check of the Node.js type declarations. The generated types are still checked,
                        // because they are not in a *.d.ts file.
                        "--skipLibCheck",
                        "--module",
                        "nodenext",
                        "--target",
                        "es2023",
                        "--types",
                        "node",
                        "client.ts"));

        run(generated, Map.of(), List.of("node", "client.js", nodeA.toString(), nodeB.toString()));
    }
}
