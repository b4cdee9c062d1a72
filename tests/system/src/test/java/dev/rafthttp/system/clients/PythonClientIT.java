package dev.rafthttp.system.clients;

import static dev.rafthttp.system.clients.VirtualEnvironment.CLIENT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Installs clients/python into a virtual environment, and runs its tests and its type check. */
@Tag("nodes")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class PythonClientIT {
    @TempDir
    private static Path directory;

    private static VirtualEnvironment environment;

    @BeforeAll
    static void install() {
        environment = VirtualEnvironment.create(directory.resolve("venv"), "mypy", "types-protobuf");
    }

    @Test
    void shouldPassItsTests() throws IOException {
        // Without the C2 compiler's intrinsics, sending the large snapshot over TLS takes minutes.
        Path rafthttp = Jvm.launcher(directory, List.of("-Xmx128m", Jvm.C2));

        Command.Result result = environment
                .python("-m", "unittest", "discover", "--verbose", "--start-directory", CLIENT.resolve("tests"))
                .in(directory)
                .env("RAFTHTTP", rafthttp)
                .run();

        assertThat(result.status()).as(result::output).isZero();
        assertThat(result.output()).doesNotContain("Ran 0 tests", "never retrieved", "never awaited");
    }

    @Test
    void shouldPassStrictTypeCheck() {
        environment
                .python("-m", "mypy", "--cache-dir", directory.resolve("mypy"))
                .in(CLIENT)
                .check();
    }

    /** Compares descriptors, because the generated text depends on the version of protoc. */
    @Test
    void shouldContainCodeGeneratedFromCurrentProtocol() {
        Command.of(
                        Command.find("protoc"),
                        "-Irafthttp_sidecar=" + Checkout.resolve("clients/protocol/src/main/proto"),
                        "--python_out=" + directory.resolve("venv"),
                        "rafthttp_sidecar/session.proto")
                .check();
        String print = "from %s import DESCRIPTOR; print(DESCRIPTOR.serialized_pb)";

        String current = environment
                .python("-c", print.formatted("session_pb2"))
                .in(directory.resolve("venv/rafthttp_sidecar"))
                .check();

        assertThat(environment
                        .python("-c", print.formatted("rafthttp_sidecar.session_pb2"))
                        .check())
                .as("session_pb2.py; see clients/python/README.md for how to regenerate it")
                .isEqualTo(current);
    }
}
