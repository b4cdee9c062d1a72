package dev.rafthttp.system.clients;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Toolchains;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Rust client's tests, including a 256 MiB snapshot transfer between sidecars with 128 MiB heaps. */
@Tag("rust")
class RustClientIT {
    private static final String CRATE = "clients/rust";

    private final URI node = URI.create("https://" + FreeUrls.next().getAuthority());
    private final List<String> peers = List.of("--peer=1=" + FreeUrls.next(), "--peer=2=" + FreeUrls.next());

    /** Contains the sidecar logs. Kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<ChildProcess> sidecars = new ArrayList<>();

    @AfterEach
    void close() {
        sidecars.forEach(ChildProcess::close);
    }

    @Test
    void shouldPassCargoTests() throws Exception {
        PeerTls tls = new TestCa("ca").mutual(directory, "node", "127.0.0.1");
        Path token = Files.writeString(directory.resolve("token"), "secret\n");
        Path socket = directory.resolve("socket").toAbsolutePath();
        Path sources = Files.createDirectory(directory.resolve("sources"));

        start(
                "1",
                "--listen-node=" + node,
                "--node-cert-file=" + tls.certFile(),
                "--node-key-file=" + tls.keyFile(),
                "--node-token-file=" + token,
                "--snapshot-source-dir=" + sources);
        start("2", "--listen-node=unix:" + socket);
        HttpClient client = HttpClient.newBuilder()
                .sslContext(TlsMaterial.load(tls).newContext())
                .build();
        Toolchains.cargo(CRATE, directory.resolve("target"), "test", "--", "--include-ignored")
                .env("SIDECAR_1", node)
                .env("SIDECAR_2", "unix:" + socket)
                .env("SNAPSHOT_SOURCE_DIR", sources)
                .env("TOKEN_FILE", token)
                .env("CA_FILE", tls.trustedCaFile().orElseThrow())
                .check();

        await("messages on every lane")
                .atMost(RaftMember.TIMEOUT)
                .until(() ->
                        lanes(client).allMatch(lane -> lane.get("delivered").getAsLong() > 0));
    }

    private void start(String member, String... extraArgs) throws IOException {
        Path memberDirectory = Files.createDirectory(directory.resolve(member));
        List<String> options = Stream.of(
                        Stream.of(
                                "sidecar",
                                "--member-id=" + member,
                                "--cluster-id=1",
                                "--snapshot-dir=" + memberDirectory.resolve("snapshots"),
                                "--state-dir=" + memberDirectory.resolve("state")),
                        peers.stream(),
                        Stream.of(extraArgs))
                .flatMap(each -> each)
                .toList();
        // Enable the C2 compiler, which has intrinsics for AES-GCM and SHA-256.
        sidecars.add(Jvm.rafthttp(List.of("-Xmx128m", "-XX:TieredStopAtLevel=4"), options)
                .start(memberDirectory.resolve("sidecar.log")));
    }

    /** Returns the status of each lane from member 1 to member 2. */
    private Stream<JsonObject> lanes(HttpClient client) throws IOException, InterruptedException {
        HttpRequest status = HttpRequest.newBuilder(node.resolve("/v1/status"))
                .header("Authorization", "Bearer secret")
                .build();
        JsonObject peer = JsonParser.parseString(
                        client.send(status, BodyHandlers.ofString()).body())
                .getAsJsonObject()
                .getAsJsonArray("peers")
                .get(0)
                .getAsJsonObject();
        return peer.getAsJsonObject("lanes").entrySet().stream()
                .map(Map.Entry::getValue)
                .map(JsonElement::getAsJsonObject);
    }
}
