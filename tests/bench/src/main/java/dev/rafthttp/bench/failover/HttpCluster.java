package dev.rafthttp.bench.failover;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.WriteLoad;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Three members that each accept writes over HTTP. A follower's first successful write ends the failover. */
abstract class HttpCluster implements Cluster {
    static final int MEMBERS = 3;

    /** A write that was forwarded to the dead leader never completes, so others follow it. */
    private static final Duration ATTEMPT_INTERVAL = Duration.ofMillis(10);

    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration WRITE_PAUSE = Duration.ofMillis(2);

    final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** Returns the index of the leader. */
    abstract int awaitLeader();

    abstract HttpRequest.Builder write(int member);

    /** Returns the processes that fail together. */
    abstract List<ChildProcess> processesOf(int member);

    abstract void restart(int member);

    /** Returns whether the write has succeeded. */
    private CompletableFuture<Boolean> tryWrite(int member) {
        return http.sendAsync(write(member).timeout(WRITE_TIMEOUT).build(), BodyHandlers.discarding())
                .handle((response, failure) -> failure == null && response.statusCode() == 200);
    }

    private void awaitWriteAtEveryMember() {
        await("a write at every member")
                .atMost(TIMEOUT)
                .pollInterval(POLL_INTERVAL)
                .until(() -> IntStream.range(0, MEMBERS)
                        .allMatch(member -> tryWrite(member).join()));
    }

    private WriteLoad startLoad(int leader) {
        WriteLoad.Client atLeader = number -> tryWrite(leader).join();
        return WriteLoad.start(List.of(atLeader), WRITE_PAUSE);
    }

    @Override
    public Duration failOver(Fault fault, Duration settle) throws IOException, InterruptedException {
        awaitWriteAtEveryMember();
        int victim = awaitLeader();
        int survivor = (victim + 1) % MEMBERS;
        List<ChildProcess> processes = processesOf(victim);
        long nanos;
        WriteLoad load = startLoad(victim);
        try (load) {
            TimeUnit.NANOSECONDS.sleep(settle.toNanos());
            nanos = awaitWrite(survivor, fault.strike(processes));
            fault.repair(processes, () -> restart(victim));
        }
        return Duration.ofNanos(nanos);
    }

    @Override
    public Disruption restartLeader(Duration settle) throws InterruptedException {
        awaitWriteAtEveryMember();
        int leader = awaitLeader();
        try (RequestStream first = new RequestStream(1, group -> tryWrite((leader + 1) % MEMBERS));
                RequestStream second = new RequestStream(1, group -> tryWrite((leader + 2) % MEMBERS))) {
            WriteLoad load = startLoad(leader);
            try (load) {
                TimeUnit.NANOSECONDS.sleep(settle.toNanos());
                first.endWarmUp();
                second.endWarmUp();
                // A node and its sidecar receive SIGTERM together, like the containers of a pod.
                List<ChildProcess> processes = processesOf(leader);
                processes.forEach(child -> child.process().destroy());
                processes.forEach(child -> child.awaitExit(TIMEOUT));
            }
            restart(leader);
            awaitWriteAtEveryMember();
            return first.finish().and(second.finish());
        }
    }

    private long awaitWrite(int member, long start) throws IOException, InterruptedException {
        CompletableFuture<Long> elapsed = new CompletableFuture<>();
        while (!elapsed.isDone()) {
            if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                throw new IOException("no write succeeded within " + TIMEOUT.toSeconds() + " s of the fault");
            }
            TimeUnit.NANOSECONDS.sleep(ATTEMPT_INTERVAL.toNanos());
            var unused =
                    tryWrite(member).thenApply(isWritten -> isWritten && elapsed.complete(System.nanoTime() - start));
        }
        return elapsed.join();
    }
}
