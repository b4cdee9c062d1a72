package dev.rafthttp.bench.writes;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.bench.link.Certificates;
import dev.rafthttp.bench.link.SidecarProcess;
import dev.rafthttp.bench.link.TemporaryDirectory;
import dev.rafthttp.bench.measure.ProcessCpu;
import dev.rafthttp.bench.measure.ResidentMemory;
import dev.rafthttp.bench.measure.Usage;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.SidecarLauncher;
import dev.rafthttp.testkit.StoreLauncher;
import dev.rafthttp.testkit.WanLink;
import dev.rafthttp.testkit.WanLink.End;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/** Runs three {@code examples/etcd-raft} processes, each with a sidecar if the transport needs one. */
public final class GoStore implements Store {
    private static final int MEMBERS = 3;
    private static final int NO_LEADER = -1;
    private static final Duration ELECTION_TIMEOUT = Duration.ofMinutes(3);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Pattern LEADER = Pattern.compile("\"leader\": \"([1-9])\"");
    private static final Pattern APPLIED = Pattern.compile("\"applied\": (\\d+)");

    private final StoreKind kind;
    private final int size;
    private final boolean hasTls;
    private final Path program;
    private final TemporaryDirectory directory;
    private final List<URI> clientUrls = freeUrls();
    private final List<URI> peerUrls;
    private final List<URI> listenUrls;
    private final List<Command> nodeCommands = new ArrayList<>();
    private final List<Command> sidecarCommands = new ArrayList<>();
    private final List<ChildProcess> nodes = new ArrayList<>();
    private final List<ChildProcess> sidecars = new ArrayList<>();
    private final Set<Integer> killed = new HashSet<>();
    private final Sample startup;

    /**
     * Starts all processes concurrently, like the containers of a Kubernetes pod, and waits for a leader to be elected.
     *
     * @param link the link between the members, or null for loopback. Sidecars use compression on a link
     */
    GoStore(StoreKind kind, LogLocation log, int size, @Nullable Path launcher, @Nullable WanLink link) {
        // The certificate is valid only for loopback, and the hashicorp/raft store has no TLS on its own transport.
        this(kind, log, size, launcher, link, link == null && !kind.isHashicorp());
    }

    public GoStore(
            StoreKind kind,
            LogLocation log,
            int size,
            @Nullable Path launcher,
            @Nullable WanLink link,
            boolean hasTls) {
        this.kind = kind;
        this.size = size;
        this.hasTls = hasTls;
        List<URI> loopback = SidecarProcess.peerUrls(MEMBERS, hasTls);
        peerUrls = link == null ? loopback : onLink(loopback, link::dialUrl);
        listenUrls = link == null ? loopback : onLink(loopback, link::listenUrl);
        program = build(kind);
        directory = TemporaryDirectory.in(log.directory());
        try {
            long start = System.nanoTime();
            switch (kind) {
                case GO_SIDECAR, GO_SIDECAR_UNMERGED, HASHICORP_SIDECAR ->
                    startWithSidecars(Objects.requireNonNull(launcher), link != null);
                case GO_ETCD_MERGED -> startWithoutSidecars("etcd-merged");
                case HASHICORP_TCP -> startWithoutSidecars("tcp");
                default -> startWithoutSidecars("etcd");
            }
            awaitLeader();
            startup = Sample.EMPTY.with(Figure.START_SECONDS, (System.nanoTime() - start) / 1e9);
        } catch (RuntimeException e) {
            stop();
            directory.close();
            throw e;
        }
    }

    /** Builds the store. {@code store.mod} replaces the sidecar client with the alternative transports. */
    static Path build(StoreKind kind) {
        Path sources = Checkout.resolve(kind.isHashicorp() ? "examples/hashicorp-raft" : "examples/etcd-raft");
        Path program = Checkout.resolve("tests/bench/target/" + kind);
        Path module = kind.hasSidecars() || kind.isHashicorp()
                ? sources.resolve("go.mod")
                : Checkout.resolve("tests/bench/peers/etcd-raft/store.mod");
        Command.of("go", "build", "-modfile=" + module, "-o", program)
                .in(sources)
                .timeout(Duration.ofMinutes(20))
                .check();
        return program;
    }

    private static List<URI> freeUrls() {
        return Stream.generate(FreeUrls::next).limit(MEMBERS).toList();
    }

    /** Places the first member at one end of the link, and the others at the other end. */
    private static List<URI> onLink(List<URI> urls, BiFunction<End, Integer, URI> address) {
        return IntStream.range(0, MEMBERS)
                .mapToObj(i ->
                        address.apply(i == 0 ? End.NEAR : End.FAR, urls.get(i).getPort()))
                .toList();
    }

    private void startWithoutSidecars(String transport) {
        for (int i = 0; i < MEMBERS; i++) {
            startNode(i, transport);
        }
    }

    private void startWithSidecars(Path launcher, boolean isCompressed) {
        for (int i = 0; i < MEMBERS; i++) {
            URI api = FreeUrls.next();
            SidecarLauncher sidecar =
                    SidecarProcess.launcher(i, peerUrls, api).options("--listen-peer-urls=" + listenUrls.get(i));
            if (isCompressed) {
                sidecar.options("--peer-compression=zstd");
            }
            sidecarCommands.add(sidecar.fromScript(launcher).in(directory.path()));
            sidecars.add(launchSidecar(i));
            startNode(i, api.toString());
        }
    }

    private void startNode(int index, String transport) {
        String id = String.valueOf(index + 1);
        String members = IntStream.range(0, MEMBERS)
                .mapToObj(i -> (i + 1) + "=" + peerUrls.get(i))
                .collect(Collectors.joining(","));
        List<String> options = kind == StoreKind.GO_SIDECAR_UNMERGED ? List.of("--merge=false") : List.of();
        nodeCommands.add(new StoreLauncher(id, directory.path().resolve(id), clientUrls.get(index))
                .command(program, transport, members, options)
                .env("PEER_LISTEN_ADDRESS", listenUrls.get(index).getAuthority())
                .env("PEER_CERTIFICATES", hasTls ? Certificates.directory().toString() : ""));
        nodes.add(launchNode(index));
    }

    private ChildProcess launchNode(int index) {
        return nodeCommands.get(index).start(directory.path().resolve("node-" + (index + 1) + ".log"));
    }

    private ChildProcess launchSidecar(int index) {
        return sidecarCommands.get(index).start(directory.path().resolve("sidecar-" + (index + 1) + ".log"));
    }

    public URI clientUrl(int index) {
        return clientUrls.get(index);
    }

    public ChildProcess node(int index) {
        return nodes.get(index);
    }

    public ChildProcess sidecar(int index) {
        return sidecars.get(index);
    }

    public void restartSidecar(int index) {
        sidecars.set(index, launchSidecar(index));
    }

    /** Kills a node. Its sidecar keeps running. */
    void killNode(int index) {
        nodes.get(index).kill();
        killed.add(index);
    }

    public void restartNode(int index) {
        nodes.set(index, launchNode(index));
        killed.remove(index);
    }

    /** Makes a member the leader. The request is repeated, because Raft may abandon a transfer. */
    void transferLeadership(int index) {
        HttpClient http = HttpClient.newHttpClient();
        await("member " + (index + 1) + " to lead").atMost(ELECTION_TIMEOUT).until(() -> {
            int leader = awaitLeader();
            if (leader != index) {
                URI url = clientUrls.get(leader).resolve("/leader/" + (index + 1));
                http.send(
                        HttpRequest.newBuilder(url).PUT(BodyPublishers.noBody()).build(), BodyHandlers.discarding());
            }
            return leader == index;
        });
    }

    /** Waits until all running members agree on a leader and returns its index. */
    public int awaitLeader() {
        try {
            return await().atMost(ELECTION_TIMEOUT)
                    .pollInterval(POLL_INTERVAL)
                    .until(this::commonLeader, leader -> leader != NO_LEADER);
        } catch (ConditionTimeoutException e) {
            throw new IllegalStateException(
                    "no leader elected within " + ELECTION_TIMEOUT.toSeconds() + " s\n" + logs(), e);
        }
    }

    String logs() {
        return Stream.concat(sidecars.stream(), nodes.stream())
                .map(process -> process + " output:\n" + process.output())
                .collect(Collectors.joining("\n"));
    }

    private int commonLeader() {
        List<OptionalLong> leaders = IntStream.range(0, MEMBERS)
                .filter(index -> !killed.contains(index))
                .mapToObj(index -> status(index, LEADER))
                .distinct()
                .toList();
        OptionalLong id = leaders.get(0);
        return leaders.size() == 1 && id.isPresent() ? (int) id.getAsLong() - 1 : NO_LEADER;
    }

    /** Returns the last index that a node has applied, or empty if it does not respond. */
    OptionalLong appliedIndex(int index) {
        return status(index, APPLIED);
    }

    private OptionalLong status(int index, Pattern field) {
        try (InputStream status =
                clientUrls.get(index).resolve("/status").toURL().openStream()) {
            Matcher value = field.matcher(new String(status.readAllBytes(), StandardCharsets.US_ASCII));
            return value.find() ? OptionalLong.of(Long.parseLong(value.group(1))) : OptionalLong.empty();
        } catch (IOException e) {
            return OptionalLong.empty();
        }
    }

    @Override
    public Sample startup() {
        return startup;
    }

    @Override
    public Sample measure(Load load, int seconds) throws IOException, InterruptedException {
        try (HttpWriters clients = connect(load.count())) {
            return measure(clients.map(client -> client), seconds);
        }
    }

    /** Connects clients to the leader. */
    HttpWriters connect(int writers) throws IOException {
        return new HttpWriters(clientUrls.get(awaitLeader()), writers, size);
    }

    Sample measure(List<Writer> clients, int seconds) throws IOException, InterruptedException {
        int leader = awaitLeader();
        long nodesBefore = cpuNanos(nodes);
        if (sidecars.isEmpty()) {
            return TimedWrites.run(clients, seconds).sample(Figure.WRITES, cpuNanos(nodes) - nodesBefore);
        }
        Usage leadersSidecar = new Usage(sidecars.get(leader).process().toHandle());
        long switchesBefore = leadersSidecar.read().switches();
        long sidecarsBefore = cpuNanos(sidecars);
        TimedWrites writes = TimedWrites.run(clients, seconds);
        long sidecarNanos = cpuNanos(sidecars) - sidecarsBefore;
        long switches = leadersSidecar.read().switches() - switchesBefore;
        double resident = 0;
        for (ChildProcess sidecar : sidecars) {
            resident = Math.max(resident, ResidentMemory.peakMib(sidecar.pid()).orElseThrow());
        }
        return writes.sample(Figure.WRITES, cpuNanos(nodes) - nodesBefore + sidecarNanos)
                .with(Figure.SIDECAR_CPU, writes.perWrite(sidecarNanos / 1e3))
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
        sidecars.forEach(ChildProcess::kill);
    }

    @Override
    public void close() {
        stop();
        directory.close();
    }
}
