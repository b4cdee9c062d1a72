package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.SidecarLauncher;
import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Rust crate's tests, including those that need real sidecars. */
@Tag("rust")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class RustClientIT {
    private static final String CRATE = "clients/rust";
    private static final String FEATURES = "--features=openraft,protobuf-codec,testing,tls";

    private final List<String> peers = List.of("--peer=1=" + FreeUrls.next(), "--peer=2=" + FreeUrls.next());

    /** Contains the sidecar logs. Kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void shouldPassTestsWhenSidecarIsScripted() throws Exception {
        cargo("test", FEATURES).check();
    }

    @Test
    void shouldCompileWhenOtherFeaturesAreSelected() throws Exception {
        cargo("check").check();
        cargo("check", "--features=prost-codec").check();
    }

    @Test
    void shouldPassTestsWhenSidecarsAreReal() throws Exception {
        URI node = URI.create("https://" + FreeUrls.next().getAuthority());
        String socket = "unix:" + directory.resolve("socket").toAbsolutePath();
        Path token = Files.writeString(directory.resolve("token"), "secret\n");
        Path certificate = selfSigned("node");
        cargo("test", FEATURES, "--test=client", "--no-run").check();

        try (ChildProcess first = start(
                        "1",
                        "--listen-node=" + node,
                        "--node-cert-file=" + certificate,
                        "--node-key-file=" + directory.resolve("node.key"),
                        "--node-token-file=" + token);
                ChildProcess second = start("2", "--listen-node=" + socket, "--check-safety")) {
            cargo("test", FEATURES, "--test=client", "--", "--ignored", "--test-threads=1")
                    .env("RAFTHTTP", Jvm.launcher(directory, List.of()))
                    .env("JAVA_OPTS", "-Djava.io.tmpdir=" + directory.toAbsolutePath())
                    .env("SIDECAR_1", node)
                    .env("SIDECAR_2", socket)
                    .env("SIDECAR_2_PID", second.pid())
                    .env("TOKEN_FILE", token)
                    .env("CA_FILE", certificate)
                    .env("OTHER_CA_FILE", selfSigned("other"))
                    .check();
            assertThat(first.isAlive()).isTrue();
        }
    }

    @Test
    void shouldPassOpenraftTestsWhenSidecarsAreReal() throws Exception {
        cargo("test", FEATURES, "--test=openraft", "--no-run").check();

        cargo("test", FEATURES, "--test=openraft", "--", "--ignored", "--test-threads=1")
                .env("RAFTHTTP", Jvm.launcher(directory, List.of("-Xmx128m")))
                .timeout(Duration.ofMinutes(12))
                .check();
    }

    private Command cargo(Object... arguments) {
        return Toolchains.cargo(CRATE, directory.resolve("target"), arguments);
    }

    /** Creates a certificate that is marked as a CA, as OpenSSL does by default. */
    private Path selfSigned(String name) throws Exception {
        String command = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=sidecar"
                + " -addext subjectAltName=IP:127.0.0.1 -keyout " + name + ".key -out " + name + ".crt";
        Command.of(List.of(command.split(" "))).in(directory).check();
        return directory.resolve(name + ".crt");
    }

    private ChildProcess start(String member, String... extraOptions) throws IOException {
        Path memberDirectory = Files.createDirectory(directory.resolve(member));
        return SidecarLauncher.member(member, "1")
                .snapshotDir(memberDirectory.resolve("snapshots"))
                .options(peers)
                .options(extraOptions)
                .fromClassPath("-Xmx128m", Jvm.C2)
                .start(memberDirectory.resolve("sidecar.log"));
    }
}
