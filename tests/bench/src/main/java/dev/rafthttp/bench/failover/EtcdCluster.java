package dev.rafthttp.bench.failover;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.bench.link.SidecarProcess;
import dev.rafthttp.bench.link.TemporaryDirectory;
import dev.rafthttp.bench.writes.LogLocation;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The {@code etcd} on the PATH, with its defaults. */
final class EtcdCluster extends HttpCluster {
    private final List<URI> peerUrls = SidecarProcess.peerUrls(MEMBERS, false);
    private final List<URI> clientUrls = SidecarProcess.peerUrls(MEMBERS, false);
    private final TemporaryDirectory directory = TemporaryDirectory.in(LogLocation.DISK.directory());
    private final List<ChildProcess> members = new ArrayList<>();

    EtcdCluster() {
        for (int i = 0; i < MEMBERS; i++) {
            members.add(start(i));
        }
    }

    private ChildProcess start(int member) {
        String cluster = IntStream.range(0, MEMBERS)
                .mapToObj(i -> i + "=" + peerUrls.get(i))
                .collect(Collectors.joining(","));
        return Command.of(
                        "etcd",
                        "--name=" + member,
                        "--initial-cluster=" + cluster,
                        "--initial-advertise-peer-urls=" + peerUrls.get(member),
                        "--listen-peer-urls=" + peerUrls.get(member),
                        "--advertise-client-urls=" + clientUrls.get(member),
                        "--listen-client-urls=" + clientUrls.get(member))
                .in(directory.path())
                .start(directory.path().resolve(member + ".log"));
    }

    @Override
    int awaitLeader() {
        return await("etcd's leader")
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .until(this::findLeader, member -> member < MEMBERS);
    }

    private int findLeader() throws IOException, InterruptedException {
        int member = 0;
        while (member < MEMBERS && !metricsOf(member).contains("\netcd_server_is_leader 1")) {
            member++;
        }
        return member;
    }

    private String metricsOf(int member) throws IOException, InterruptedException {
        URI metrics = clientUrls.get(member).resolve("/metrics");
        return http.send(HttpRequest.newBuilder(metrics).build(), BodyHandlers.ofString())
                .body();
    }

    @Override
    HttpRequest.Builder write(int member) {
        // The API expects Base64.
        return HttpRequest.newBuilder(clientUrls.get(member).resolve("/v3/kv/put"))
                .POST(BodyPublishers.ofString("{\"key\": \"a2V5\", \"value\": \"dmFsdWU=\"}"));
    }

    @Override
    List<ChildProcess> processesOf(int member) {
        return List.of(members.get(member));
    }

    @Override
    void restart(int member) {
        members.set(member, start(member));
    }

    @Override
    public void close() {
        members.forEach(ChildProcess::kill);
        directory.close();
    }
}
