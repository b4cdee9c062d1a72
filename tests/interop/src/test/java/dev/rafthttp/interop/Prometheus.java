package dev.rafthttp.interop;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/** A real Prometheus server that scrapes every second and evaluates the alert rules in docs/prometheus. */
final class Prometheus implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Path RULES = Checkout.resolve("docs/prometheus/rules.yml");

    private final URI url = FreeUrls.next();
    private final HttpClient http = HttpClient.newHttpClient();
    private final ChildProcess process;

    /**
     * Starts Prometheus with the pending period of every alert shortened to one second.
     *
     * @param targets the API or metrics URLs of the sidecars and relays to scrape
     */
    Prometheus(List<URI> targets, Path directory) throws IOException {
        TestDirectories.create(directory);
        Files.writeString(
                directory.resolve("rules.yml"), Files.readString(RULES).replaceAll("( for: )\\w+", "$11s"));
        Path config = Files.writeString(directory.resolve("prometheus.yml"), """
                global:
                  scrape_interval: 1s
                  evaluation_interval: 1s
                rule_files: [rules.yml]
                scrape_configs:
                  - job_name: rafthttp
                    static_configs:
                      - targets: [%s]
                """.formatted(
                        targets.stream().map(URI::getAuthority).collect(Collectors.joining(", "))));
        process = Command.of(List.of(
                        "prometheus",
                        "--config.file=" + config,
                        "--storage.tsdb.path=" + directory.resolve("data"),
                        "--web.listen-address=" + url.getAuthority()))
                .start(directory.resolve("log"));
        await("Prometheus to become ready (log in " + directory + ")")
                .atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> get("/-/ready").statusCode() == 200);
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return http.send(HttpRequest.newBuilder(url.resolve(path)).build(), BodyHandlers.ofString());
    }

    /**
     * Evaluates an instant query and returns the labels of the resulting series.
     *
     * @throws IllegalArgumentException if Prometheus rejects the expression
     */
    List<JsonObject> query(String expression) throws IOException, InterruptedException {
        HttpResponse<String> response =
                get("/api/v1/query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8));
        if (response.statusCode() != 200) {
            throw new IllegalArgumentException("Prometheus rejected query " + expression + ": " + response.body());
        }
        return JsonParser.parseString(response.body())
                .getAsJsonObject()
                .getAsJsonObject("data")
                .getAsJsonArray("result")
                .asList()
                .stream()
                .map(JsonElement::getAsJsonObject)
                .map(series -> series.getAsJsonObject("metric"))
                .toList();
    }

    @Override
    public void close() {
        process.close();
    }
}
