package dev.rafthttp.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Adds the Go and Rust clients to new projects outside the checkout, with the commands of their guide. */
@Tag("docs")
class ClientInstallationIT {
    private static final String GUIDE = "docs/guides/clients.md";

    @TempDir
    private Path project;

    @ParameterizedTest
    @CsvSource({"etcdraft, Start", "etcdraft36, Start", "hashicorpraft, New"})
    void shouldBuildGoProgramWhenAdapterIsAdded(String adapter, String function) throws IOException {
        run("go mod init example.test/node");
        Files.writeString(project.resolve("main.go"), """
                package main

                import (
                    "fmt"

                    adapter "rafthttp.dev/sidecar/%s"
                    "rafthttp.dev/sidecar/sidecartest"
                )

                func main() {
                    fmt.Printf("%%T %%T", adapter.%s, sidecartest.Start)
                }
                """.formatted(adapter, function));

        run(documented("go mod edit").replace("etcdraft", adapter));

        assertThat(run("go run .")).contains("func(", "*sidecartest.Cluster");
    }

    @Test
    void shouldBuildRustProgramWhenCrateIsAdded() throws IOException {
        run("cargo init --name node --vcs none");
        Files.writeString(project.resolve("src/main.rs"), """
                fn main() {
                    println!("{}", std::any::type_name::<rafthttp_sidecar::raft_rs::Transport>());
                }
                """);

        run(documented("cargo add"));

        assertThat(run("cargo run --quiet")).contains("rafthttp_sidecar::raft_rs");
    }

    @Test
    void shouldResolveGoModuleAgainWhenCommandsAreRepeatedAfterUpdate() throws IOException {
        run("go mod init example.test/node");
        Files.writeString(project.resolve("main.go"), "package main\nimport _ \"rafthttp.dev/sidecar/etcdraft\"\n");
        run(documented("go mod edit"));
        run("go mod edit -require rafthttp.dev/sidecar@v0.1.0; ! go list -deps .");

        run(documented("go mod edit"));

        assertThat(run("go list -deps .")).contains("rafthttp.dev/sidecar/etcdraft");
    }

    @Test
    void shouldResolveCrateAgainWhenCommandIsRepeatedAfterUpdate() throws IOException {
        run("cargo init --name node --vcs none");
        run(documented("cargo add"));
        Path manifest = project.resolve("Cargo.toml");
        Files.writeString(
                manifest, Files.readString(manifest).replaceFirst("\\{ version = \"[^\"]*", "{ version = \"0.1.0"));
        run("! cargo tree");

        run(documented("cargo add"));

        assertThat(run("cargo tree")).contains("rafthttp-sidecar");
    }

    private static String documented(String prefix) throws IOException {
        List<String> scripts = CommandPage.blocks(GUIDE, Files.readAllLines(Checkout.resolve(GUIDE))).stream()
                .map(block -> String.join("\n", block.lines()))
                .filter(script -> script.startsWith(prefix))
                .toList();
        assertThat(scripts).as("blocks in %s that start with %s", GUIDE, prefix).hasSize(1);
        return scripts.get(0);
    }

    private String run(String script) {
        return Command.of("sh", "-ec", script)
                .in(project)
                .env("CHECKOUT", Checkout.root())
                .env(Toolchains.CARGO_ENVIRONMENT)
                .timeout(Duration.ofMinutes(8))
                .check();
    }
}
