package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a Kubernetes control plane on an etcd cluster that uses TLS, compression and one relay per member. Kills the
 * leader's relay while {@code kubernetes/workload.py} starts pods and performs rolling updates on simulated nodes.
 */
@Tag("kubernetes")
class KubernetesIT {
    private static final int PODS = 300;
    private static final Duration TIMEOUT = Duration.ofMinutes(8);

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @Timeout(1200)
    void shouldKeepWritesWhenRelayIsKilledUnderKubernetesLoad() throws IOException {
        try (EtcdCluster etcd = EtcdCluster.start(
                EtcdRelease.forTests(),
                Topology.Form.RELAY_EACH_TLS_ZSTD,
                directory.resolve("etcd"),
                EtcdCluster.STABLE_LEADER_FLAGS)) {
            JsonObject summary = runWorkload(etcd);

            System.out.println(summary);
            assertThat(summary.get("probes acknowledged").getAsInt()).isPositive();
            assertThat(summary.get("probes lost").getAsInt()).isZero();
            assertThat(summary.get("most ready pods").getAsInt()).isGreaterThan(PODS / 2);
            assertThat(summary.get("watch pods out of order").getAsInt()).isZero();
            etcd.assertSameHash();
            etcd.topology().relays().forEach(KubernetesIT::assertDecodedAndCompressed);
        }
    }

    private JsonObject runWorkload(EtcdCluster etcd) throws IOException {
        Host host = etcd.member("a").urls().host();
        Path work = TestDirectories.create(directory.resolve("kubernetes"));
        String script = Checkout.resolve("tests/interop/kubernetes/workload.py").toString();
        try (ControlPlane kubernetes = new ControlPlane(host, etcd, work)) {
            kubernetes.start();
            try (ChildProcess workload = host.start(
                    List.of("python3", "-B", script, work.toString(), "1", String.valueOf(PODS)),
                    work.resolve("workload.log"))) {
                awaitWorkload(workload, () -> Files.exists(work.resolve("grown")));
                awaitProbes(workload, work);

                int leader = etcd.members().indexOf(etcd.leader());
                Relay relay = etcd.topology().relays().get(leader);
                assertDecodedAndCompressed(relay);
                relay.process().kill();
                relay.restart();
                relay.awaitReady();
                awaitProbes(workload, work);

                Files.createFile(work.resolve("end"));
                assertThat(workload.awaitExit(TIMEOUT)).as(workload::output).isZero();
            }
        }
        return JsonParser.parseString(Files.readString(work.resolve("summary.json")))
                .getAsJsonObject();
    }

    /** Waits for 20 more probe writes, which takes about 20 s. */
    private static void awaitProbes(ChildProcess workload, Path work) throws IOException {
        Path acknowledged = work.resolve("acked");
        int before = Files.readAllLines(acknowledged).size();
        awaitWorkload(workload, () -> Files.readAllLines(acknowledged).size() >= before + 20);
    }

    private static void awaitWorkload(ChildProcess workload, Callable<Boolean> condition) {
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(500))
                .failFast(() ->
                        assertThat(workload.isAlive()).as(workload::output).isTrue())
                .until(condition);
    }

    private static void assertDecodedAndCompressed(Relay relay) {
        JsonObject status = relay.status();
        RelayStatus counts = RelayStatus.of(status);
        List<JsonObject> encodings = objects(status, "proxies")
                .flatMap(proxy -> objects(proxy, "peers"))
                .flatMap(peer -> peer.getAsJsonObject("lanes").asMap().values().stream())
                .flatMap(lane -> Stream.ofNullable(lane.getAsJsonObject().getAsJsonObject("encoding")))
                .filter(encoding -> encoding.has("compression"))
                .toList();
        System.out.printf(
                "%s: %d messages, %d undecodable; compressed %d bytes to %d%n",
                relay.directory().getFileName(),
                counts.flows().values().stream().mapToLong(RelayStatus.Flow::in).sum(),
                counts.undecodable(),
                sum(encodings, "bytesBefore"),
                sum(encodings, "bytesAfter"));
        assertThat(counts.undecodable()).as(relay::lastWarnings).isZero();
        assertThat(sum(encodings, "bytesBefore")).as("compressed bytes").isPositive();
    }

    private static Stream<JsonObject> objects(JsonObject parent, String array) {
        return parent.getAsJsonArray(array).asList().stream().map(JsonElement::getAsJsonObject);
    }

    private static long sum(List<JsonObject> objects, String field) {
        return objects.stream().mapToLong(each -> each.get(field).getAsLong()).sum();
    }
}
