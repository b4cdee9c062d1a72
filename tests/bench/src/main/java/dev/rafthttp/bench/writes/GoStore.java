package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.link.SidecarProcess;
import dev.rafthttp.bench.link.TemporaryFolder;
import dev.rafthttp.bench.measure.ProcessCpu;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/** The store of {@code examples/go-raft}: three processes with their logs on disk, and perhaps their sidecars. */
final class GoStore implements Store {
    private static final int MEMBERS = 3;
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final long LOOK_EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final Pattern LEADER = Pattern.compile("\"leader\": \"([1-9])\"");

    private final int size;
    private final TemporaryFolder folder = TemporaryFolder.create();
    private final List<URI> stores = freeUrls();
    private final List<SidecarProcess> sidecars = new ArrayList<>();
    private final List<ChildProcess> nodes = new ArrayList<>();

    /** @param size bytes of each value */
    GoStore(GoTransport transport, int size) throws InterruptedException {
        this.size = size;
        Path program = transport.build();
        List<URI> peers = freeUrls();
        try {
            for (int i = 0; i < MEMBERS; i++) {
                String node = transport.name().toLowerCase(Locale.ROOT);
                if (transport == GoTransport.SIDECAR) {
                    sidecars.add(new SidecarProcess(i, peers));
                    node = sidecars.get(i).node().toString();
                }
                nodes.add(node(program, i, peers, node));
            }
            awaitLeader();
        } catch (InterruptedException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private static List<URI> freeUrls() {
        return Stream.generate(FreeUrls::next).limit(MEMBERS).toList();
    }

    private ChildProcess node(Path program, int index, List<URI> peers, String transport) {
        String id = String.valueOf(index + 1);
        String members = IntStream.range(0, MEMBERS)
                .mapToObj(i -> (i + 1) + "=" + peers.get(i))
                .collect(Collectors.joining(","));
        return Command.of(
                        program.toString(),
                        "--id=" + id,
                        "--cluster=1",
                        "--members=" + members,
                        "--node=" + transport,
                        "--data=" + folder.path().resolve(id),
                        "--listen=" + stores.get(index).getAuthority())
                .start(folder.path().resolve(id + ".log"));
    }

    /** Waits until each member knows the same leader, and returns where clients reach that. */
    private URI awaitLeader() throws InterruptedException {
        long end = System.nanoTime() + START_NANOS;
        while (System.nanoTime() - end < 0) {
            List<String> leaders =
                    stores.stream().map(GoStore::leader).distinct().toList();
            if (leaders.size() == 1 && !leaders.get(0).isEmpty()) {
                return stores.get(Integer.parseInt(leaders.get(0)) - 1);
            }
            if (Thread.interrupted()) {
                throw new InterruptedException("while the store elects");
            }
            LockSupport.parkNanos(LOOK_EVERY_NANOS);
        }
        throw new IllegalStateException("the store has no leader; its logs are in " + folder.path());
    }

    /** The leader that a member follows; empty if it knows none, or does not respond yet. */
    private static String leader(URI store) {
        try (var status = store.resolve("/status").toURL().openStream()) {
            Matcher leader = LEADER.matcher(new String(status.readAllBytes(), StandardCharsets.US_ASCII));
            return leader.find() ? leader.group(1) : "";
        } catch (IOException notYet) {
            return "";
        }
    }

    @Override
    public Sample measure(int writers, int seconds) throws IOException, InterruptedException {
        URI leader = awaitLeader();
        List<HttpWriter> clients = new ArrayList<>();
        try {
            for (int i = 0; i < writers; i++) {
                clients.add(new HttpWriter(leader, "writer-" + i, size));
            }
            long nodesBefore =
                    cpuNanos(nodes.stream().map(node -> node.process().toHandle()));
            long sidecarsBefore = cpuNanos(sidecars.stream().map(SidecarProcess::handle));
            long start = System.nanoTime();
            Histogram latencies = WriteLatencies.measure(clients, TimeUnit.SECONDS.toNanos(seconds));
            long nanos = System.nanoTime() - start;
            long ofSidecars = cpuNanos(sidecars.stream().map(SidecarProcess::handle)) - sidecarsBefore;
            long ofNodes = cpuNanos(nodes.stream().map(node -> node.process().toHandle())) - nodesBefore;
            return Sample.of(latencies, nanos, ofNodes + ofSidecars, ofSidecars);
        } finally {
            for (HttpWriter client : clients) {
                client.close();
            }
        }
    }

    private static long cpuNanos(Stream<ProcessHandle> processes) {
        return processes.mapToLong(ProcessCpu::nanos).sum();
    }

    @Override
    public void close() {
        nodes.forEach(ChildProcess::kill);
        sidecars.forEach(SidecarProcess::close);
        folder.close();
    }
}
