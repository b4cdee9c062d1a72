package dev.rafthttp.system.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;

/** Three {@link ServiceMain} processes. The IDs are 1 to 3. */
final class ServiceProcesses implements AutoCloseable {
    static final List<Integer> IDS = List.of(1, 2, 3);

    final List<URI> urls = IDS.stream().map(id -> FreeUrls.next()).toList();

    /** The URL at which the first member reaches the second. */
    BiFunction<Integer, Integer, URI> route = (from, to) -> urls.get(to - 1);

    String heap = "256m";
    int chunkBytes = 400_000;

    private final Path directory;
    private final int groups;
    private final Map<Integer, Running> running = new TreeMap<>();

    /** The writes that killed processes had acknowledged. */
    private long acknowledgedEarlier;

    private record Running(ChildProcess process, BufferedReader output, Path log) {}

    /** The terms, counts and digests are totals of all groups. */
    record Status(boolean isCaughtUp, long led, long acknowledged, long terms, long count, long digest) {}

    /** @param groups 0 for a {@code MicroRaftMember} */
    ServiceProcesses(Path directory, int groups) throws IOException {
        this.directory = directory;
        this.groups = groups;
        for (int id : IDS) {
            MemberStore.create(directory.resolve("data-" + id), ServiceMain.CLUSTER, new MemberId(id))
                    .close();
        }
    }

    void start(int id) {
        start(id, "");
    }

    /** @param libraries a prefix of the class path, which can select another build */
    void start(int id, String libraries) {
        List<Object> words = new ArrayList<>(List.of(
                Jvm.JAVA,
                "-Xmx" + heap,
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:TieredStopAtLevel=1",
                "-Dchunk.bytes=" + chunkBytes,
                "-Djava.io.tmpdir=" + directory,
                "-Dlogback.configurationFile="
                        + Checkout.resolve("examples/microraft/src/main/resources/kvstore-logback.xml"),
                "-cp",
                libraries + System.getProperty("java.class.path"),
                ServiceMain.class.getName(),
                directory.resolve("data-" + id),
                id,
                groups,
                urls.get(id - 1).getPort()));
        IDS.forEach(peer -> words.add(route.apply(id, peer)));
        Path log = directory.resolve("member-" + id + ".log");
        ChildProcess process = Command.of(words).startPiped(log);
        running.put(id, new Running(process, process.process().inputReader(StandardCharsets.UTF_8), log));
    }

    ChildProcess process(int id) {
        return Objects.requireNonNull(running.get(id)).process;
    }

    void kill(int id) {
        acknowledgedEarlier += status(id).acknowledged;
        Objects.requireNonNull(running.remove(id)).process.kill();
    }

    Status execute(int id, String command) {
        Running member = Objects.requireNonNull(running.get(id));
        List<String> other = new ArrayList<>();
        try {
            BufferedWriter input = member.process.process().outputWriter(StandardCharsets.UTF_8);
            input.write(command + "\n");
            input.flush();
            for (String line = member.output.readLine(); line != null; line = member.output.readLine()) {
                if (line.startsWith("status ")) {
                    long[] numbers = Stream.of(line.split(" "))
                            .skip(2)
                            .mapToLong(Long::parseLong)
                            .toArray();
                    return new Status(
                            line.contains("true"), numbers[0], numbers[1], numbers[2], numbers[3], numbers[4]);
                }
                other.add(line);
            }
        } catch (IOException e) {
            other.add(e.toString());
        }
        throw new AssertionError("member " + id + " has ended with " + other + "; see " + member.log);
    }

    Status status(int id) {
        return execute(id, "status");
    }

    List<Status> executeAtAll(String command) {
        return running.keySet().stream().map(id -> execute(id, command)).toList();
    }

    long acknowledged() {
        return acknowledgedEarlier
                + executeAtAll("status").stream()
                        .mapToLong(Status::acknowledged)
                        .sum();
    }

    void awaitCaughtUp() {
        eventually().until(this::areCaughtUp);
    }

    private boolean areCaughtUp() {
        return executeAtAll("status").stream().allMatch(Status::isCaughtUp);
    }

    /** Makes a member the leader of all groups. */
    void lead(int id) {
        awaitCaughtUp();
        eventually().until(() -> {
            executeAtAll("transfer " + id);
            return status(id).led == Math.max(1, groups) && areCaughtUp();
        });
    }

    /** Waits for more acknowledged writes, and fails only if they stop. */
    void awaitWrites(long count) {
        long now = acknowledged();
        for (long goal = now + count; now < goal; ) {
            long before = now;
            now = eventually().until(this::acknowledged, total -> total > before);
        }
    }

    /** Stops writing, and waits until the replicas are equal and have every acknowledged write. */
    void assertConverges() {
        executeAtAll("pause");
        eventually().untilAsserted(() -> {
            long acknowledged = acknowledged();
            List<Status> all = executeAtAll("status");
            assertThat(all)
                    .hasSize(3)
                    .allMatch(status ->
                            status.isCaughtUp && status.digest == all.get(0).digest && status.count >= acknowledged);
        });
    }

    static ConditionFactory eventually() {
        return ReplicaFixture.eventually().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofMillis(200));
    }

    @Override
    public void close() {
        running.values().forEach(member -> member.process.close());
    }
}
