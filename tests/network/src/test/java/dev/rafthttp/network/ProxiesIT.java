package dev.rafthttp.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.network.Pair.Load;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.ReverseProxy;
import dev.rafthttp.testkit.ReverseProxy.Configuration;
import dev.rafthttp.testkit.ReverseProxy.Program;
import dev.rafthttp.testkit.Soak;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/**
 * Tests pairs of members behind real reverse proxies. Each test runs its proxy configurations concurrently and prints
 * one result row per configuration.
 */
class ProxiesIT {
    private static final Load LOAD = new Load(300, 100, 4 << 20);
    private static final int MAX_WARNINGS = 10;
    private static final String TRUST_STORE = "javax.net.ssl.trustStore";
    private static final String PASSWORD = "public";

    /** Longer than the default, because 26 members and 24 proxies share one machine. Also scales the other timeouts. */
    private static final Duration UNREACHABLE_TIMEOUT = Duration.ofSeconds(5);

    /** Contains the proxy logs. The directory is kept if a test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    private static boolean isWarm;

    private final LogLines log = LogLines.named(Logger.ROOT_LOGGER_NAME);
    private final List<ReverseProxy> proxies = new ArrayList<>();
    private final List<Case> cases = new ArrayList<>();

    private record Case(String name, Pair pair, URI leaderUrl, URI followerUrl) {}

    @BeforeAll
    static void installTrustStore() throws Exception {
        Path store = directory.resolve("trust.p12");
        Command.of(
                        Jvm.JAVA.resolveSibling("keytool"),
                        "-importcert",
                        "-noprompt",
                        "-file",
                        ReverseProxy.certificate(directory),
                        "-keystore",
                        store,
                        "-storepass",
                        PASSWORD)
                .check();
        System.setProperty(TRUST_STORE, store.toString());
        System.setProperty(TRUST_STORE + "Password", PASSWORD);
    }

    @AfterAll
    static void restoreTrustStore() {
        System.clearProperty(TRUST_STORE);
        System.clearProperty(TRUST_STORE + "Password");
    }

    @AfterEach
    void close() {
        log.close();
        closeCases();
    }

    private void closeCases() {
        cases.parallelStream().forEach(each -> each.pair.close());
        proxies.parallelStream().forEach(ReverseProxy::close);
        cases.clear();
        proxies.clear();
    }

    @Test
    void shouldDeliverAllMessagesThroughDefaultNginxAndGoProxies() throws Exception {
        Pair nginx = add(Program.NGINX, Configuration.DEFAULT, false, Dialect.PUSH);
        add(Program.NGINX, Configuration.DEFAULT, false, Dialect.ETCD);
        add(Program.GO, Configuration.DEFAULT, false, Dialect.PUSH);

        run(LOAD, Duration.ofSeconds(4));

        assertNothingLost();
        assertThat(nginx.mode()).isEqualTo("batches");
    }

    @Test
    @Tag("network")
    void shouldDeliverAllMessagesWhenProxiesUseDefaults() throws Exception {
        warmUp();
        URI leader = FreeUrls.next();
        URI follower = FreeUrls.next();
        cases.add(new Case("direct", pair(Dialect.PUSH, leader, follower), leader, follower));
        addAll(Configuration.DEFAULT);

        // Run for at least 65 s, to exceed the default 60 s request timeout of nginx and Traefik.
        run(LOAD, Soak.of(Duration.ofSeconds(85)).plusSeconds(65));

        assertNothingLost();
        assertThat(cases).allSatisfy(each -> {
            assertThat(each.pair.unreachable()).as("unreachable reports").isZero();
            assertThat(warnings(each)).hasSizeLessThanOrEqualTo(MAX_WARNINGS);
        });
        printPeakRates();
    }

    @Test
    @Tag("network")
    void shouldStreamMessagesAndSnapshotsWhenProxiesAreTuned() throws Exception {
        warmUp();
        addAll(Configuration.BEST);

        run(LOAD, Duration.ofSeconds(20));

        assertNothingLost();
        assertThat(cases).allSatisfy(each -> {
            assertThat(each.pair.mode())
                    .as(each.name)
                    .isEqualTo(each.name.startsWith("APACHE") ? "batches" : "streams");
            assertThat(each.pair.sendSnapshot(8 << 20)).as(each.name).succeedsWithin(Duration.ofMinutes(1));
        });
    }

    /**
     * Warms up the JVM under light load, because the JIT compiler would be starved of CPU once all 26 members are
     * running.
     */
    private void warmUp() throws IOException {
        if (isWarm) {
            return;
        }
        add(Program.NGINX, Configuration.DEFAULT, true, Dialect.PUSH);
        add(Program.GO, Configuration.DEFAULT, true, Dialect.PUSH);
        run(new Load(300, 4 << 10, 4 << 20), Duration.ofSeconds(30));
        closeCases();
        log.all().clear();
        isWarm = true;
    }

    private void addAll(Configuration configuration) throws IOException {
        for (Program program : Program.values()) {
            add(program, configuration, false, Dialect.PUSH);
            add(program, configuration, true, Dialect.PUSH);
        }
    }

    private Pair add(Program program, Configuration configuration, boolean tls, Dialect dialect) throws IOException {
        URI leader = FreeUrls.next();
        URI follower = FreeUrls.next();
        URI leaderUrl = proxy(program, configuration, tls, leader);
        URI followerUrl = proxy(program, configuration, tls, follower);
        Pair pair = pair(dialect, leader, follower);
        cases.add(new Case(
                program + (tls ? ", TLS" : "") + (dialect == Dialect.ETCD ? ", etcd" : ""),
                pair,
                leaderUrl,
                followerUrl));
        return pair;
    }

    private static Pair pair(Dialect dialect, URI leader, URI follower) {
        // Without remotes, no member bypasses its proxy or closes an early stream when the peer is added.
        return new Pair(
                leader,
                follower,
                directory,
                builder -> builder.peerDialect(dialect)
                        .remotePolicy(RemotePolicy.DENY_ALL)
                        .unreachableTimeout(UNREACHABLE_TIMEOUT));
    }

    private URI proxy(Program program, Configuration configuration, boolean tls, URI member) throws IOException {
        ReverseProxy proxy = new ReverseProxy(program, configuration, member, directory);
        proxies.add(proxy);
        return tls ? proxy.tlsUrl() : proxy.url();
    }

    private void run(Load load, Duration duration) {
        for (Case each : cases) {
            System.out.println(each.name + ": " + each.pair);
            each.pair.connect(each.leaderUrl, each.followerUrl);
            each.pair.awaitAttached();
        }
        cases.stream().map(each -> each.pair.send(load, duration)).toList().forEach(CompletableFuture::join);
    }

    private void assertNothingLost() {
        try {
            await().untilAsserted(() -> assertThat(cases)
                    .allSatisfy(each -> assertThat(each.pair.messages.missing())
                            .as("lost messages")
                            .isZero()));
        } finally {
            printResults();
        }
        assertThat(cases).allSatisfy(each -> each.pair.messages.assertIntactAndInOrder());
    }

    /** Returns the warnings that mention this case's members, plus the warnings that mention no member at all. */
    private List<String> warnings(Case testCase) {
        return log.warnings().stream()
                .filter(line -> testCase.pair.isMentionedIn(line)
                        || cases.stream().noneMatch(other -> other.pair.isMentionedIn(line)))
                .toList();
    }

    private void printResults() {
        System.out.println(
                "| proxy | mode | lost | reordered | unreachable | warnings | heartbeat p50, p99 (ms) | MsgApp"
                        + " p50, p99 (ms) |");
        for (Case each : cases) {
            Pair pair = each.pair;
            System.out.println(String.format(
                    Locale.ROOT,
                    "| %s | %s | %d | %d | %s | %d | %.1f, %.1f | %.1f, %.1f |",
                    each.name,
                    pair.mode(),
                    pair.messages.missing(),
                    pair.messages.overtaken().size(),
                    pair.unreachable(),
                    warnings(each).size(),
                    pair.messages.latencyMillis(MessageType.MsgHeartbeat, 0.5),
                    pair.messages.latencyMillis(MessageType.MsgHeartbeat, 0.99),
                    pair.messages.latencyMillis(MessageType.MsgApp, 0.5),
                    pair.messages.latencyMillis(MessageType.MsgApp, 0.99)));
        }
    }

    /** Prints the peak message rate of each case. The cases are measured one at a time, after a warm-up run. */
    private void printPeakRates() {
        Duration duration = Duration.ofSeconds(2);
        cases.get(0).pair.peakRate(duration);
        System.out.println("| proxy | peak MsgApp per second |");
        cases.forEach(each -> System.out.println("| " + each.name + " | " + each.pair.peakRate(duration) + " |"));
    }
}
