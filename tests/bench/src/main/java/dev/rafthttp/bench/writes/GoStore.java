package dev.rafthttp.bench.writes;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.bench.link.SidecarProcess;
import dev.rafthttp.bench.link.TemporaryDirectory;
import dev.rafthttp.bench.measure.ProcessCpu;
import dev.rafthttp.bench.measure.ResidentMemory;
import dev.rafthttp.bench.measure.Usage;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/** Runs three {@code examples/go-raft} processes, each with a proxy if the transport needs one. */
final class GoStore implements Store {
    private static final int MEMBERS = 3;
    private static final int NO_LEADER = -1;
    private static final Duration ELECTION_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Pattern LEADER = Pattern.compile("\"leader\": \"([1-9])\"");

    /** A single thread is sufficient for one member and minimizes HAProxy's CPU use. */
    private static final String HAPROXY_DEFAULTS = """
            global
                nbthread 1
                maxconn 200
            defaults
                mode tcp
                timeout connect 1s
                timeout client 1m
                timeout server 1m
            """;

    private final int size;
    private final Path program;
    private final TemporaryDirectory directory;
    private final List<URI> clientUrls = freeUrls();
    private final List<URI> peerUrls = freeUrls();
    private final List<ChildProcess> nodes = new ArrayList<>();
    private final List<ChildProcess> proxies = new ArrayList<>();
    private final Sample startup;

    /**
     * Starts all processes concurrently, like the containers of a Kubernetes pod, and waits for a leader to be elected.
     */
    GoStore(StoreKind kind, LogLocation log, int size, @Nullable Path launcher) throws IOException {
        this.size = size;
        program = build(kind);
        directory = TemporaryDirectory.in(log.directory());
        try {
            long start = System.nanoTime();
            switch (kind) {
                case GO_SIDECAR, HASHICORP_SIDECAR -> startWithSidecars(Objects.requireNonNull(launcher));
                case GO_HAPROXY -> startWithHaproxy();
                case GO_POST -> startWithoutProxies("post");
                case HASHICORP_TCP -> startWithoutProxies("tcp");
                default -> startWithoutProxies("etcd");
            }
            awaitLeader();
            Sample elected = Sample.EMPTY.with(Figure.START_SECONDS, (System.nanoTime() - start) / 1e9);
            startup = proxies.isEmpty() ? elected : elected.with(Figure.START_CPU, cpuNanos(proxies) / 1e9 / MEMBERS);
        } catch (IOException | RuntimeException e) {
            stop();
            directory.close();
            throw e;
        }
    }

    /** Builds the store. {@code store.mod} replaces the sidecar client with the alternative transports. */
    private static Path build(StoreKind kind) {
        Path sources = Checkout.resolve(kind.isHashicorp() ? "examples/go-raft/hashicorp" : "examples/go-raft");
        Path program = Checkout.resolve("tests/bench/target/" + kind);
        Path module = kind.hasSidecars() || kind.isHashicorp()
                ? sources.resolve("go.mod")
                : Checkout.resolve("tests/bench/peers/go-raft/store.mod");
        Command.of("go", "build", "-modfile=" + module, "-o", program)
                .in(sources)
                .timeout(Duration.ofMinutes(20))
                .check();
        return program;
    }

    private static List<URI> freeUrls() {
        return Stream.generate(FreeUrls::next).limit(MEMBERS).toList();
    }

    private void startWithoutProxies(String transport) {
        for (int i = 0; i < MEMBERS; i++) {
            startNode(i, peerUrls, transport);
        }
    }

    private void startWithSidecars(Path launcher) {
        for (int i = 0; i < MEMBERS; i++) {
            URI api = FreeUrls.next();
            startProxy(i, SidecarProcess.command(launcher, i, peerUrls, api));
            startNode(i, peerUrls, api.toString());
        }
    }

    /**
     * Starts the members so that each peer connection passes through two HAProxy instances: the local member's and the
     * remote member's.
     */
    private void startWithHaproxy() throws IOException {
        List<URI> inbound = freeUrls();
        for (int i = 0; i < MEMBERS; i++) {
            StringBuilder config = new StringBuilder(HAPROXY_DEFAULTS).append(route(inbound.get(i), peerUrls.get(i)));
            List<URI> urls = new ArrayList<>(peerUrls);
            for (int peer = 0; peer < MEMBERS; peer++) {
                if (peer != i) {
                    urls.set(peer, FreeUrls.next());
                    config.append(route(urls.get(peer), inbound.get(peer)));
                }
            }
            Path file = Files.writeString(directory.path().resolve("haproxy-" + (i + 1) + ".cfg"), config);
            startProxy(i, Command.of("haproxy", "-db", "-f", file));
            startNode(i, urls, "etcd");
        }
    }

    private static String route(URI from, URI to) {
        return "listen port-" + from.getPort() + "\n    bind " + from.getAuthority() + "\n    server next "
                + to.getAuthority() + "\n";
    }

    private void startProxy(int index, Command command) {
        proxies.add(command.in(directory.path()).start(directory.path().resolve("proxy-" + (index + 1) + ".log")));
    }

    private void startNode(int index, List<URI> urls, String transport) {
        String id = String.valueOf(index + 1);
        String members = IntStream.range(0, MEMBERS)
                .mapToObj(i -> (i + 1) + "=" + urls.get(i))
                .collect(Collectors.joining(","));
        nodes.add(Command.of(
                        program,
                        "--id=" + id,
                        "--cluster=1",
                        "--members=" + members,
                        "--node=" + transport,
                        "--data=" + directory.path().resolve(id),
                        "--listen=" + clientUrls.get(index).getAuthority())
                .start(directory.path().resolve("node-" + id + ".log")));
    }

    /** Waits until all members agree on a leader and returns its index. */
    private int awaitLeader() {
        try {
            return await().atMost(ELECTION_TIMEOUT)
                    .pollInterval(POLL_INTERVAL)
                    .until(this::commonLeader, leader -> leader != NO_LEADER);
        } catch (ConditionTimeoutException e) {
            String logs = Stream.concat(proxies.stream(), nodes.stream())
                    .map(process -> process + " output:\n" + process.output())
                    .collect(Collectors.joining("\n"));
            throw new IllegalStateException(
                    "no leader elected within " + ELECTION_TIMEOUT.toSeconds() + " s\n" + logs, e);
        }
    }

    private int commonLeader() {
        List<Integer> leaders =
                clientUrls.stream().map(GoStore::leader).distinct().toList();
        return leaders.size() == 1 ? leaders.get(0) : NO_LEADER;
    }

    private static int leader(URI node) {
        try (InputStream status = node.resolve("/status").toURL().openStream()) {
            Matcher leader = LEADER.matcher(new String(status.readAllBytes(), StandardCharsets.US_ASCII));
            return leader.find() ? Integer.parseInt(leader.group(1)) - 1 : NO_LEADER;
        } catch (IOException e) {
            return NO_LEADER;
        }
    }

    @Override
    public Sample startup() {
        return startup;
    }

    @Override
    public Sample measure(int writers, int seconds) throws IOException, InterruptedException {
        int leader = awaitLeader();
        List<HttpWriter> clients = new ArrayList<>();
        try {
            for (int i = 0; i < writers; i++) {
                clients.add(new HttpWriter(clientUrls.get(leader), "writer-" + i, size));
            }
            return measure(clients, seconds, leader);
        } finally {
            for (HttpWriter client : clients) {
                client.close();
            }
        }
    }

    private Sample measure(List<HttpWriter> clients, int seconds, int leader) throws IOException, InterruptedException {
        long nodesBefore = cpuNanos(nodes);
        if (proxies.isEmpty()) {
            return TimedWrites.run(clients, seconds).sample(cpuNanos(nodes) - nodesBefore);
        }
        Usage leadersProxy = new Usage(proxies.get(leader).process().toHandle());
        long switchesBefore = leadersProxy.read().switches();
        long proxiesBefore = cpuNanos(proxies);
        TimedWrites writes = TimedWrites.run(clients, seconds);
        long proxyNanos = cpuNanos(proxies) - proxiesBefore;
        long switches = leadersProxy.read().switches() - switchesBefore;
        double resident = 0;
        for (ChildProcess proxy : proxies) {
            resident = Math.max(resident, ResidentMemory.peakMib(proxy.pid()).orElseThrow());
        }
        return writes.sample(cpuNanos(nodes) - nodesBefore + proxyNanos)
                .with(Figure.PROXY_CPU, writes.perWrite(proxyNanos / 1e3))
                .with(Figure.WAKE_UPS, writes.perWrite((double) switches))
                .with(Figure.RESIDENT, resident);
    }

    private static long cpuNanos(List<ChildProcess> processes) {
        return processes.stream()
                .mapToLong(child -> ProcessCpu.nanos(child.process().toHandle()))
                .sum();
    }

    private void stop() {
        nodes.forEach(ChildProcess::kill);
        proxies.forEach(ChildProcess::kill);
    }

    @Override
    public void close() {
        stop();
        directory.close();
    }
}
