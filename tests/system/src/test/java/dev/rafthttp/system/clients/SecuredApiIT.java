package dev.rafthttp.system.clients;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the stores in Go, Rust and Python behind a sidecar whose API needs https and a token. */
@Tag("nodes")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class SecuredApiIT {
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "MICRORAFT")
    void shouldAttachWithTokenFileAndCaFile(
            ExampleStore store, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws IOException {
        Path program = store.build(directory);
        TestCa ca = new TestCa("CA");
        TestCa.Issued issued = ca.issue("api", "127.0.0.1");
        String token =
                "--node-token-file=" + Files.writeString(directory.resolve("token"), "0123456789abcdef".repeat(4));
        URI metrics = FreeUrls.next();
        try (RaftMember member = new RaftMember(
                "1", directory, URI.create("https://" + FreeUrls.next().getAuthority()))) {
            member.startSidecar(
                    token,
                    "--node-cert-file=" + Files.writeString(directory.resolve("api.pem"), issued.certificatePem()),
                    "--node-key-file=" + Files.writeString(directory.resolve("api.key"), issued.keyPem()),
                    "--listen-metrics-urls=" + metrics);

            member.startNode(
                    program,
                    "1=" + member.peers(),
                    token,
                    "--node-trusted-ca-file=" + Files.writeString(directory.resolve("ca.pem"), ca.pem()));

            HttpClient http = HttpClient.newHttpClient();
            HttpRequest ready =
                    HttpRequest.newBuilder(metrics.resolve("/readyz")).build();
            await("an attached node (logs in " + directory + ")")
                    .atMost(RaftMember.TIMEOUT)
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> http.send(ready, BodyHandlers.discarding()).statusCode() == 200);
        }
    }
}
