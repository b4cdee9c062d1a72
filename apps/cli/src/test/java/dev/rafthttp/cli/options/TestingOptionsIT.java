package dev.rafthttp.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the command line installs in a sidecar or relay, with and without the testing options. */
@Tag("service")
class TestingOptionsIT {

    private final HttpClient http = HttpClient.newHttpClient();
    private final URI api = FreeUrls.next();

    @TempDir
    private Path directory;

    private ChildProcess start(String command, String... options) {
        List<String> arguments =
                new ArrayList<>(List.of(command, "--initial-cluster=a=" + FreeUrls.next(), "--listen-node=" + api));
        arguments.add(command.equals("relay") ? "--targets=a=" + FreeUrls.next() : "--name=a");
        arguments.add((command.equals("relay") ? "--state-dir=" : "--snapshot-dir=") + directory.resolve("state"));
        arguments.addAll(List.of(options));
        return Jvm.rafthttp(List.of("-Xlog:class+load:file=" + directory.resolve("classes")), arguments)
                .start(directory.resolve("log"))
                .awaitHealthy(api);
    }

    private HttpResponse<String> request(String method, String path) throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(api.resolve(path))
                        .method(method, BodyPublishers.noBody())
                        .build(),
                BodyHandlers.ofString());
    }

    private void assertDisabled(String path, String option, String... methods) throws Exception {
        for (String method : methods) {
            HttpResponse<String> response = request(method, path);
            assertThat(response.statusCode()).as(method).isEqualTo(403);
            assertThat(response.body()).as(method).contains(option);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"sidecar", "relay"})
    void shouldNameOptionsAndLoadNoFaultTestingByDefault(String command) throws Exception {
        try (ChildProcess process = start(command)) {
            assertDisabled("/v1/faults", "--enable-faults", "GET", "PUT", "DELETE");
            assertDisabled("/v1/safety", "--check-safety", "GET", "DELETE");
            assertDisabled("/v1/nemesis", "test-cluster", "POST");
            assertThat(request("GET", "/metrics").body()).doesNotContain("rafthttp_safety_");

            assertThat(process.terminate()).isZero();
            assertThat(Files.readAllLines(directory.resolve("classes")))
                    .anyMatch(line -> line.contains(" dev.rafthttp.admin."))
                    .noneMatch(
                            line -> line.contains(" dev.rafthttp.nemesis.") || line.contains(" dev.rafthttp.safety."));
        }
    }

    @Test
    void shouldEnableOnlyNamedFeature() throws Exception {
        try (ChildProcess process = start("sidecar", "--check-safety")) {
            assertThat(request("GET", "/v1/safety").statusCode()).isEqualTo(200);
            assertDisabled("/v1/faults", "--enable-faults", "GET");
            assertThat(process.terminate()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"sidecar", "relay"})
    void shouldListFaultRuleInStatus(String command) throws Exception {
        try (ChildProcess process = start(command, "--enable-faults")) {
            HttpRequest put = HttpRequest.newBuilder(api.resolve("/v1/faults"))
                    .header("Content-Type", "application/json")
                    .PUT(BodyPublishers.ofString("{\"rules\": [{\"action\": \"drop\"}]}"))
                    .build();
            assertThat(http.send(put, BodyHandlers.discarding()).statusCode()).isEqualTo(200);

            assertThat(request("GET", "/v1/status").body()).contains("Fault rule: drop all messages");
            assertThat(process.terminate()).isZero();
        }
    }
}
