package dev.rafthttp.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.network.Pair.Load;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.ReverseProxy;
import dev.rafthttp.testkit.ReverseProxy.Configuration;
import dev.rafthttp.testkit.ReverseProxy.Program;
import dev.rafthttp.testkit.TcpProxy;
import dev.rafthttp.testkit.WanLink.Profile;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Sends large snapshots through real proxies, with a rate limit, and across an emulated WAN, and prints the results.
 */
@Tag("network")
class SnapshotsIT {
    private static final int MB = 1_000_000;

    @TempDir
    private Path directory;

    private final Deque<AutoCloseable> running = new ArrayDeque<>();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    @Test
    void shouldDeliverSnapshotWhenProxiesUseDefaults() throws IOException {
        Path data = data(200);
        Map<Program, Pair> pairs = new EnumMap<>(Program.class);
        for (Program program : Program.values()) {
            URI leader = FreeUrls.next();
            URI follower = FreeUrls.next();
            ReverseProxy proxy = closeAfterTest(new ReverseProxy(program, Configuration.DEFAULT, follower, directory));
            Pair pair = closeAfterTest(new Pair(Dialect.PUSH, leader, follower, directory));
            pair.connect(leader, proxy.url());
            pair.awaitAttached();
            pairs.put(program, pair);
        }

        for (Map.Entry<Program, Pair> each : pairs.entrySet()) {
            report(each.getKey() + ", no limit", each.getValue(), data, send(each.getValue(), data, 0));
        }
        // At 3 MB/s the transfer takes 67 s, which exceeds Traefik's request timeout.
        Map<Program, CompletableFuture<Duration>> paced = new EnumMap<>(Program.class);
        pairs.forEach((program, pair) -> paced.put(program, send(pair, data, 3 * MB)));
        for (Map.Entry<Program, Pair> each : pairs.entrySet()) {
            CompletableFuture<Duration> sent = Objects.requireNonNull(paced.get(each.getKey()));
            report(each.getKey() + ", 3 MB/s", each.getValue(), data, sent);
            assertThat(sent.join()).isGreaterThan(Duration.ofSeconds(60));
        }
    }

    @Test
    void shouldEnforceSnapshotRateLimitOnFastLink() throws IOException {
        Path data = data(400);
        for (Dialect dialect : Dialect.values()) {
            Pair pair = onLoopback(dialect);

            assertThat(report(dialect.label() + ", 50 MB/s", pair, data, send(pair, data, 50 * MB)))
                    .isLessThanOrEqualTo(55);
        }
    }

    @Test
    void shouldDeliverHeartbeatsWhenSnapshotUsesMostBandwidth() throws IOException {
        Path data = data(30);
        Pair pair = startWan(new Profile(80, 0, 10)).push;

        CompletableFuture<Void> heartbeats = pair.send(new Load(0, 0, 0), Duration.ofSeconds(30));
        report("10 Mbit/s link, 1 MB/s", pair, data, send(pair, data, MB));
        heartbeats.join();

        await().untilAsserted(() ->
                assertThat(pair.messages.missing()).as("lost messages").isZero());
        System.out.println(String.format(
                Locale.ROOT,
                "%d heartbeats, p50 %.0f ms, p99 %.0f ms; %s stream failures, %s unreachable reports",
                pair.messages.received(MessageType.MsgHeartbeat),
                pair.messages.latencyMillis(MessageType.MsgHeartbeat, 0.5),
                pair.messages.latencyMillis(MessageType.MsgHeartbeat, 0.99),
                pair.cuts,
                pair.unreachable()));
        assertThat(pair.cuts).hasValue(0);
    }

    @ParameterizedTest
    @CsvSource({"100, 100", "1000, 200"})
    void shouldDeliverSnapshotInBothDialectsWhenLatencyIsHigh(int mbit, int megabytes) throws IOException {
        Path data = data(megabytes);
        DistantPairs wan = startWan(new Profile(100, 0, mbit));

        report("100 ms, " + mbit + " Mbit/s, upload", wan.push, data, send(wan.push, data, 0));
        report("100 ms, " + mbit + " Mbit/s, single request", wan.etcd, data, send(wan.etcd, data, 0));
    }

    @Test
    void shouldDeliverSnapshotWhenNginxUsesDefaults() throws IOException {
        Path data = data(120);
        URI follower = FreeUrls.next();
        ReverseProxy nginx =
                closeAfterTest(new ReverseProxy(Program.NGINX, Configuration.DEFAULT, follower, directory));
        Pair pair = behind(nginx.url(), follower);

        report("nginx", pair, data, send(pair, data, 0));
    }

    @Test
    void shouldResendLittleWhenLinkIsResetRepeatedly() throws IOException {
        Path data = data(120);
        URI follower = FreeUrls.next();
        AtomicLong carried = new AtomicLong();
        TcpProxy link = closeAfterTest(new TcpProxy(follower));
        link.resetOnClose();
        link.filter(count -> {
            if (carried.addAndGet(count) % (25 * MB) < count) {
                link.cut();
            }
            return true;
        });
        Pair pair = behind(link.url(), follower);

        report("reset every 25 MB", pair, data, send(pair, data, 0));

        double cost = (double) carried.get() / Files.size(data);
        System.out.println(String.format(Locale.ROOT, "reset every 25 MB: %.2f x the bytes", cost));
        assertThat(cost).isLessThanOrEqualTo(1.5);
    }

    private Pair behind(URI proxy, URI follower) {
        URI leader = FreeUrls.next();
        Pair pair = closeAfterTest(new Pair(Dialect.PUSH, leader, follower, directory));
        pair.connect(leader, proxy);
        pair.awaitAttached();
        return pair;
    }

    private static CompletableFuture<Duration> send(Pair pair, Path data, long bytesPerSecond) {
        long start = System.nanoTime();
        return pair.sendSnapshot(data, bytesPerSecond)
                .thenApply(done -> Duration.ofNanos(System.nanoTime() - start))
                .toCompletableFuture();
    }

    /** Waits for the transfer, verifies and deletes the stored snapshot, and returns the rate in MB/s. */
    private static double report(String name, Pair pair, Path data, CompletableFuture<Duration> sent)
            throws IOException {
        assertThat(sent).as(name).succeedsWithin(Duration.ofMinutes(5));
        assertThat(Files.mismatch(data, pair.storedSnapshot())).as(name).isEqualTo(-1);
        Files.delete(pair.storedSnapshot());
        double seconds = sent.join().toNanos() / 1e9;
        double rate = Files.size(data) / seconds / MB;
        System.out.println(String.format(
                Locale.ROOT,
                "%s: %.1f s, %.2f MB/s, %d retries",
                name,
                seconds,
                rate,
                pair.snapshotRetries.getAndSet(0)));
        return rate;
    }

    private Path data(int megabytes) throws IOException {
        Path file = directory.resolve("data");
        Random random = new Random(megabytes);
        byte[] bytes = new byte[MB];
        try (OutputStream out = Files.newOutputStream(file)) {
            for (int i = 0; i < megabytes; i++) {
                random.nextBytes(bytes);
                out.write(bytes);
            }
        }
        return file;
    }

    private Pair onLoopback(Dialect dialect) {
        URI leader = FreeUrls.next();
        URI follower = FreeUrls.next();
        Pair pair = closeAfterTest(new Pair(dialect, leader, follower, directory));
        pair.connect(leader, follower);
        pair.awaitAttached();
        return pair;
    }

    private DistantPairs startWan(Profile link) throws IOException {
        DistantPairs wan = closeAfterTest(new DistantPairs(link, directory));
        wan.connect();
        wan.pairs().forEach(Pair::awaitAttached);
        return wan;
    }

    private <T extends AutoCloseable> T closeAfterTest(T resource) {
        running.push(resource);
        return resource;
    }
}
