package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Runs the Kubernetes API server, controller manager and scheduler on one host. Writes the clients' bearer token to the
 * file {@code token} in its directory.
 */
final class ControlPlane implements AutoCloseable {
    /** Must match the port in workload.py. */
    private static final int PORT = 45_443;

    private static final String URL = "https://127.0.0.1:" + PORT;

    private final Host host;
    private final EtcdCluster etcd;
    private final Path directory;
    private final String token = UUID.randomUUID().toString();
    private final List<ChildProcess> processes = new ArrayList<>();

    ControlPlane(Host host, EtcdCluster etcd, Path directory) {
        this.host = host;
        this.etcd = etcd;
        this.directory = directory;
    }

    /** Starts the control plane and waits until the API server is ready. */
    void start() throws IOException {
        Files.writeString(directory.resolve("token"), token);
        startApiServer();
        Path config = Files.writeString(directory.resolve("kubeconfig"), """
                apiVersion: v1
                kind: Config
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: test}}]
                clusters: [{name: test, cluster: {server: "%s", insecure-skip-tls-verify: true}}]
                users: [{name: test, user: {token: "%s"}}]
                """.formatted(URL, token));
        // Disable leader election. Otherwise, the controller manager and the scheduler would exit after a 10 s etcd
        // outage, and nothing would restart them.
        List<String> common = List.of("--kubeconfig=" + config, "--secure-port=0", "--leader-elect=false");
        start("kube-scheduler", common);
        List<String> controllers = new ArrayList<>(common);
        controllers.addAll(List.of(
                "--kube-api-qps=50",
                "--kube-api-burst=100",
                "--controllers=*,-root-ca-certificate-publisher-controller,-serviceaccount-token-controller"));
        start("kube-controller-manager", controllers);
    }

    private void startApiServer() throws IOException {
        Path key = directory.resolve("accounts.key");
        Command.of("openssl", "genrsa", "-out", key, "2048").check();
        Path tokens = Files.writeString(directory.resolve("tokens.csv"), token + ",admin,1,system:masters\n");
        String members = etcd.members().stream()
                .map(member -> member.urls().client().toString())
                .collect(Collectors.joining(","));
        ChildProcess server = start(
                "kube-apiserver",
                List.of(
                        "--etcd-servers=" + members,
                        "--bind-address=127.0.0.1",
                        "--secure-port=" + PORT,
                        "--advertise-address=" + host.address(),
                        "--endpoint-reconciler-type=none",
                        "--cert-dir=" + directory.resolve("certificates"),
                        "--token-auth-file=" + tokens,
                        "--authorization-mode=RBAC",
                        "--service-cluster-ip-range=10.96.0.0/16",
                        "--service-account-issuer=https://issuer.example",
                        "--service-account-key-file=" + key,
                        "--service-account-signing-key-file=" + key));
        List<String> ready = new ArrayList<>(host.prefix());
        ready.addAll(List.of("curl", "-fsk", "--noproxy", "*", "-m", "10", "--oauth2-bearer", token, URL + "/readyz"));
        await("API server to become ready (log in " + directory + ")")
                .atMost(ClusterScenarios.TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .failFast(() -> assertThat(server.isAlive()).as(server::output).isTrue())
                .until(() -> Command.of(ready).run().status() == 0);
    }

    private ChildProcess start(String program, List<String> options) {
        List<String> command = new ArrayList<>(List.of(Command.find(program).toString()));
        command.addAll(options);
        ChildProcess process = host.start(command, directory.resolve(program + ".log"));
        processes.add(process);
        return process;
    }

    @Override
    public void close() {
        Closeables.closeAll(processes);
    }
}
