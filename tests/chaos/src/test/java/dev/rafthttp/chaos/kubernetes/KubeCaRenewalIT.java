package dev.rafthttp.chaos.kubernetes;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the Kubernetes guide through a change of the CA. The members read the files that the TLS overlay mounts, and
 * the test acts as cert-manager and the kubelet.
 */
@Tag("chaos")
class KubeCaRenewalIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String SECRET = "Secret/rafthttp-peer-tls";
    private static final String CONFIG_MAP = "ConfigMap/rafthttp-peer-ca";

    private final KubeManifests manifests = KubeManifests.of(KubeManifests.OVERLAYS.resolve("tls"));
    private final LogLines reloads = LogLines.named("dev.rafthttp.internal.tls.TlsReloader");
    private final LogLines distrusted = LogLines.named("dev.rafthttp.internal.jetty.TrustSweep");
    private final TestCa ca = new TestCa("rafthttp-peers");

    /** The data of each object in the API server, by kind and name. */
    private final Map<String, Map<String, String>> objects = new HashMap<>();

    private final List<Pod> pods = new ArrayList<>();

    @TempDir
    private Path directory;

    /** One member and its volumes. */
    private final class Pod {
        private final String name;
        private final MemberId id;
        private final URI url = URI.create("https://" + FreeUrls.next().getAuthority());
        private final Map<String, Map<String, String>> mounted = new HashMap<>();
        private JettyRaftTransport transport;

        Pod(String name, long id) {
            this.name = name;
            this.id = new MemberId(id);
        }

        /** Updates each volume atomically, as the kubelet does. Returns whether any file changed. */
        boolean syncVolumes() throws IOException {
            boolean changed = false;
            for (VolumeMount mount : manifests.container("sidecar").getVolumeMounts()) {
                Map<String, String> data = objects.get(sourceOf(mount));
                if (data == null || data.equals(mounted.put(mount.getName(), data))) {
                    continue;
                }
                assertThat(mount.getSubPath())
                        .as("subPath mounts receive no updates")
                        .isNull();
                Path version = Files.createTempDirectory(directory, name);
                for (Map.Entry<String, String> file : data.entrySet()) {
                    Files.writeString(version.resolve(file.getKey()), file.getValue());
                }
                Path link = resolve(mount.getMountPath());
                Files.createDirectories(link.getParent());
                Path next = Files.createSymbolicLink(link.resolveSibling("next"), version);
                Files.move(next, link, StandardCopyOption.ATOMIC_MOVE);
                changed = true;
            }
            return changed;
        }

        void syncWhileRunning() throws IOException {
            long before = reloadCount();
            if (syncVolumes()) {
                await().atMost(TIMEOUT).until(() -> reloadCount() > before);
            }
        }

        private Path resolve(String containerPath) {
            return directory.resolve(name + containerPath);
        }

        private Path file(String variable) {
            return resolve(requireNonNull(manifests.environment("sidecar", name).get(variable), variable));
        }

        void start() {
            PeerTls tls = PeerTls.mutual(
                    file("RAFTHTTP_PEER_CERT_FILE"),
                    file("RAFTHTTP_PEER_KEY_FILE"),
                    file("RAFTHTTP_PEER_TRUSTED_CA_FILE"));
            JettyRaftTransport.Builder builder = JettyRaftTransport.builder(id, new ClusterId(1))
                    .listen(url.getHost(), url.getPort())
                    .tls(tls.toBuilder().renewal(Duration.ofSeconds(1)).build());
            pods.stream().filter(pod -> !pod.equals(this)).forEach(pod -> builder.peer(pod.id, pod.url.toString()));
            transport = builder.build(envelope -> RaftCallback.ACCEPTED);
            transport.start();
        }

        /** Restarts the container, which keeps the volumes as they are. */
        void restart() {
            transport.close();
            start();
        }

        /** Replaces the pod, which mounts the current objects. */
        void recreate() throws IOException {
            transport.close();
            syncVolumes();
            start();
        }

        long openStreams() {
            return transport.status().peers().stream()
                    .flatMap(peer -> peer.lanes().entrySet().stream())
                    .filter(lane ->
                            lane.getKey() != Lane.PIPELINE && lane.getValue().attached())
                    .count();
        }
    }

    private String sourceOf(VolumeMount mount) {
        for (Volume volume : manifests.pod().getVolumes()) {
            if (volume.getName().equals(mount.getName()) && volume.getSecret() != null) {
                return "Secret/" + volume.getSecret().getSecretName();
            }
            if (volume.getName().equals(mount.getName()) && volume.getConfigMap() != null) {
                return "ConfigMap/" + volume.getConfigMap().getName();
            }
        }
        return "Volume/" + mount.getName();
    }

    private long reloadCount() {
        return reloads.texts().stream()
                .filter(line -> line.startsWith("reloaded "))
                .count();
    }

    /** Reissues the certificate. Like cert-manager, also replaces the Secret's {@code ca.crt} with the issuer. */
    private void issue(TestCa issuer) {
        TestCa.Issued leaf = issuer.issue("rafthttp", "127.0.0.1");
        objects.put(SECRET, Map.of("tls.crt", leaf.certificatePem(), "tls.key", leaf.keyPem(), "ca.crt", issuer.pem()));
    }

    private void trust(String bundle) {
        objects.put(CONFIG_MAP, Map.of("ca.crt", bundle));
    }

    @BeforeEach
    void deploy() throws IOException {
        trust(ca.pem());
        issue(ca);
        for (String name : manifests.podNames()) {
            pods.add(new Pod(name, pods.size() + 1));
        }
        for (Pod pod : pods) {
            pod.syncVolumes();
            pod.start();
        }
        awaitAllStreams();
    }

    @AfterEach
    void close() {
        pods.forEach(pod -> pod.transport.close());
        reloads.close();
        distrusted.close();
    }

    private void awaitAllStreams() {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(pods)
                        .extracting(Pod::openStreams)
                        .containsOnly((long) StreamType.values().length * (pods.size() - 1)));
    }

    /** Delivers the objects to one pod at a time, with restarts that force handshakes between old and new files. */
    private void rollOut() throws IOException {
        pods.get(0).syncWhileRunning();
        pods.get(1).restart();
        awaitAllStreams();
        pods.get(2).recreate();
        awaitAllStreams();
        pods.get(1).recreate();
        awaitAllStreams();
        assertThat(distrusted.warnings()).isEmpty();
    }

    @Test
    void shouldStayConnectedWhenCaIsRenewedWithSameKey() throws IOException {
        TestCa renewed = ca.renewed();

        issue(renewed);
        rollOut();
        trust(renewed.pem());
        rollOut();
    }

    @Test
    void shouldStayConnectedWhenCaGetsNewKey() throws IOException {
        TestCa next = new TestCa("rafthttp-peers");

        trust(ca.pem() + next.pem());
        rollOut();
        issue(next);
        rollOut();
        trust(next.pem());
        rollOut();
    }

    @Test
    void shouldCloseStreamsWhenCaIsRemovedFromConfigMap() throws IOException {
        trust(new TestCa("other").pem());

        pods.get(0).syncWhileRunning();

        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(pods).extracting(Pod::openStreams).containsExactly(0L, 2L, 2L));
    }
}
