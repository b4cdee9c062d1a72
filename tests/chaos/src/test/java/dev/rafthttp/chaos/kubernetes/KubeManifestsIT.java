package dev.rafthttp.chaos.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.ListenAddresses;
import dev.rafthttp.cli.sidecar.SidecarArguments;
import dev.rafthttp.cli.sidecar.SidecarCommand;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.tls.PeerTls;
import io.fabric8.kubernetes.api.model.ConfigMapKeySelector;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyIngressRule;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPeer;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Verifies that the base and all overlays match the Kubernetes schema and set only supported options. */
@Tag("chaos")
class KubeManifestsIT {
    private static final Set<String> NODE_VARIABLES = Set.of(
            "RAFTHTTP_NAME",
            "RAFTHTTP_INITIAL_CLUSTER",
            "RAFTHTTP_INITIAL_CLUSTER_TOKEN",
            "RAFTHTTP_NODE",
            "RAFTHTTP_DATA_DIR",
            "RAFTHTTP_LISTEN_KV",
            "RAFTHTTP_KV_URLS");

    /** bin/rafthttp reads this variable. */
    private static final String JAVA_OPTS = "JAVA_OPTS";

    static List<KubeManifests> all() throws IOException {
        try (Stream<Path> overlays = Files.list(KubeManifests.OVERLAYS)) {
            return Stream.concat(Stream.of(KubeManifests.BASE), overlays.sorted())
                    .map(KubeManifests::of)
                    .toList();
        }
    }

    @ParameterizedTest
    @CsvSource({"replicas: 3, replica: 3", "replicas: 3, replicas: three"})
    void shouldRejectManifestViolatingSchema(String valid, String invalid) {
        String yaml = KubeManifests.render(KubeManifests.BASE).replace(valid, invalid);

        assertThatThrownBy(() -> KubeYaml.resources(yaml)).hasMessageContaining("replica");
    }

    /** Validates sidecar options without starting a sidecar. */
    @CommandLine.Command(name = "sidecar")
    private static final class DryRun implements Callable<Integer> {
        @CommandLine.Mixin
        private final SidecarArguments arguments = new SidecarArguments();

        @Override
        public Integer call() {
            arguments.options(new ListenAddresses());
            return 0;
        }
    }

    private static CommandSpec sidecar() {
        return Commands.tree(List.of(new SidecarCommand(new CountDownLatch(0))), List.of())
                .getSubcommands()
                .get("sidecar")
                .getCommandSpec();
    }

    private static Set<String> variables(Container container) {
        return container.getEnv().stream().map(EnvVar::getName).collect(Collectors.toSet());
    }

    @ParameterizedTest
    @MethodSource("all")
    void shouldSetOnlySupportedOptions(KubeManifests manifests) {
        Set<String> options = sidecar().options().stream()
                .map(option ->
                        option.longestName().substring(2).replace('-', '_').toUpperCase(Locale.ROOT))
                .map(name -> "RAFTHTTP_" + name)
                .collect(Collectors.toSet());
        options.add(JAVA_OPTS);
        Container sidecar = manifests.container("sidecar");
        Container node = manifests.container("node");

        assertThat(sidecar.getArgs()).containsExactly("sidecar");
        assertThat(variables(sidecar)).isSubsetOf(options);
        assertThat(node.getArgs()).containsExactly("node");
        assertThat(variables(node))
                .contains(JAVA_OPTS)
                .containsAll(NODE_VARIABLES)
                .hasSize(NODE_VARIABLES.size() + 1);
    }

    @ParameterizedTest
    @MethodSource("all")
    void shouldStopNodeBeforeSidecar(KubeManifests manifests) {
        assertThat(manifests.pod().getContainers())
                .extracting(Container::getName)
                .containsExactly("node");
        assertThat(manifests.container("sidecar").getRestartPolicy()).isEqualTo("Always");
    }

    @ParameterizedTest
    @MethodSource("all")
    void shouldSetValidSidecarOptionValues(KubeManifests manifests, @TempDir Path directory) {
        PeerTls tls = new TestCa("ca").mutual(directory, "member", "127.0.0.1");
        for (String pod : manifests.podNames()) {
            Map<String, String> environment = manifests.environment("sidecar", pod);
            // These files are mounted only in a real pod.
            environment.replace("RAFTHTTP_PEER_CERT_FILE", TestCa.certFile(tls).toString());
            environment.replace("RAFTHTTP_PEER_KEY_FILE", TestCa.keyFile(tls).toString());
            environment.replace(
                    "RAFTHTTP_PEER_TRUSTED_CA_FILE",
                    tls.trustedCaFile().orElseThrow().toString());

            assertThat(errors(environment)).as(pod).isEmpty();
        }
    }

    @ParameterizedTest
    @MethodSource("all")
    void shouldAdmitEachPortOnlyFromItsClients(KubeManifests manifests) {
        Map<String, String> sidecar = manifests.environment("sidecar", "rafthttp-0");
        int peerPort = URI.create(sidecar.get("RAFTHTTP_LISTEN_PEER_URLS")).getPort();
        int metricsPort =
                URI.create(sidecar.get("RAFTHTTP_LISTEN_METRICS_URLS")).getPort();
        LabelSelector members = manifests.statefulSet().getSpec().getSelector();
        LabelSelector monitoring = new LabelSelector(List.of(), Map.of("rafthttp-monitoring", "true"));

        assertThat(manifests.only(NetworkPolicy.class).getSpec().getIngress())
                .containsExactlyInAnyOrder(
                        rule(new IntOrString(peerPort), new NetworkPolicyPeer(null, null, members)),
                        rule(new IntOrString("kv"), new NetworkPolicyPeer(null, null, new LabelSelector())),
                        rule(new IntOrString(metricsPort), new NetworkPolicyPeer(null, monitoring, null)));
    }

    @ParameterizedTest
    @MethodSource("all")
    void shouldGiveSidecarAndNodeSameOptionalClusterToken(KubeManifests manifests) {
        for (String container : List.of("sidecar", "node")) {
            assertThat(manifests.container(container).getEnv())
                    .filteredOn(variable -> variable.getName().equals("RAFTHTTP_INITIAL_CLUSTER_TOKEN"))
                    .extracting(variable -> variable.getValueFrom().getConfigMapKeyRef())
                    .containsExactly(new ConfigMapKeySelector("token", "rafthttp-cluster", true));
        }
    }

    private static NetworkPolicyIngressRule rule(IntOrString port, NetworkPolicyPeer from) {
        return new NetworkPolicyIngressRule(List.of(from), List.of(new NetworkPolicyPort(null, port, "TCP")));
    }

    @ParameterizedTest
    @MethodSource("all")
    void shouldNotReferToPortOfInitContainerByName(KubeManifests manifests) {
        List<String> names = manifests.container("sidecar").getPorts().stream()
                .map(ContainerPort::getName)
                .toList();

        assertThat(manifests.all(Service.class))
                .flatMap(service -> service.getSpec().getPorts())
                .map(port -> port.getTargetPort().getStrVal())
                .doesNotContainAnyElementsOf(names);
    }

    @Test
    void shouldDetectInvalidOptionValue() throws IOException {
        KubeManifests base = KubeManifests.of(KubeManifests.BASE);

        assertThat(errors(base.environment("sidecar", "rafthttp-3"))).anyMatch(line -> line.contains("rafthttp-3"));
    }

    private static List<String> errors(Map<String, String> environment) {
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        PrintStream err = new PrintStream(errors, true, StandardCharsets.UTF_8);
        Commands.run(new String[] {"sidecar"}, environment, System.out, err, List.of(new DryRun()));
        return errors.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> !line.contains(": warning: "))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("all")
    void shouldAllowEnoughTimeForGracefulShutdown(KubeManifests manifests) {
        OptionSpec grace = sidecar().findOption("--shutdown-grace");
        assertThat(manifests.environment("sidecar", "rafthttp-0")).doesNotContainKey("RAFTHTTP_SHUTDOWN_GRACE");

        assertThat(Duration.ofSeconds(manifests.pod().getTerminationGracePeriodSeconds()))
                .isGreaterThan(Duration.parse("PT" + grace.defaultValue()));
    }

    @ParameterizedTest
    @MethodSource("all")
    void shouldDisableServiceLinksAndTokenMount(KubeManifests manifests) {
        // With service links, Kubernetes would set RAFTHTTP_KV_PORT, which looks like a rafthttp option.
        assertThat(manifests.pod().getEnableServiceLinks()).isFalse();
        assertThat(manifests.pod().getAutomountServiceAccountToken()).isFalse();
    }
}
