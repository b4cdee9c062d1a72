package dev.rafthttp.system.process;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the series of a started sidecar and relay, with TLS on every port, with a list. An alert on a series that
 * has disappeared never fires, so nobody else would notice.
 */
class ExportedSeriesIT {
    private final TestCa ca = new TestCa("ca");

    @TempDir
    private Path directory;

    @Test
    void shouldExportListedSeriesFromSidecar() throws Exception {
        assertSeries("sidecar", "--member-id=a", "--cluster-id=1", "--peer=a=" + url(), "--peer=b=" + url());
    }

    @Test
    void shouldExportListedSeriesFromRelay() throws Exception {
        assertSeries("relay", "--initial-cluster=a=" + url() + ",b=" + url(), "--targets=a=" + url() + ",b=" + url());
    }

    private void assertSeries(String command, String... options) throws Exception {
        PeerTls peer = ca.mutual(directory, "peer", "127.0.0.1");
        PeerTls node = ca.mutual(directory, "node", "127.0.0.1");
        URI api = url();
        List<String> arguments = new ArrayList<>(List.of(
                command,
                "--listen-node=" + api,
                "--node-allow-unauthenticated-clients",
                "--node-cert-file=" + certFile(node),
                "--node-key-file=" + keyFile(node),
                "--peer-cert-file=" + certFile(peer),
                "--peer-key-file=" + keyFile(peer),
                "--peer-trusted-ca-file=" + peer.trustedCaFile().orElseThrow()));
        arguments.addAll(List.of(options));
        HttpClient http = HttpClient.newBuilder()
                .sslContext(TlsMaterial.load(node).newContext())
                .build();
        HttpRequest scrape = HttpRequest.newBuilder(api.resolve("/metrics")).build();
        Map<String, Long> expected = listed(command);

        try (ChildProcess process = Jvm.rafthttp(arguments).in(directory).start(directory.resolve("log"))) {
            await().ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> {
                assertThat(process.isAlive()).as(process.output()).isTrue();
                String metrics = http.send(scrape, BodyHandlers.ofString()).body();
                assertThat(seriesOf(metrics)).containsExactlyInAnyOrderEntriesOf(expected);
                assertThat(metrics)
                        .contains(certFile(node).toString(), certFile(peer).toString());
                assertThat(metrics).contains("jvm_memory_used_bytes{", "process_cpu_seconds_total ");
            });
        }
    }

    /**
     * Counts the series by their name and label names, because a relay's member IDs depend on its ports. A histogram
     * counts once. The JVM's series are omitted, because they depend on its version.
     */
    private static Map<String, Long> seriesOf(String metrics) {
        return metrics.lines()
                .filter(line -> !line.matches("(#|jvm_|process_|\\w+_(bucket|sum)\\{).*"))
                .map(line -> line.replaceAll("=\"[^\"]*\"| \\S+$", ""))
                .collect(Collectors.groupingBy(series -> series, Collectors.counting()));
    }

    private static Map<String, Long> listed(String command) throws IOException {
        try (InputStream table = ExportedSeriesIT.class.getResourceAsStream("exported-series.tsv")) {
            List<List<String>> rows = new String(table.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> List.of(line.split("\t")))
                    .toList();
            int column = rows.get(0).indexOf(command);
            return rows.stream()
                    .skip(1)
                    .filter(row -> !row.get(column).equals("0"))
                    .collect(Collectors.toMap(row -> row.get(2), row -> Long.valueOf(row.get(column))));
        }
    }

    private static URI url() {
        return URI.create(FreeUrls.next().toString().replace("http:", "https:"));
    }
}
