package dev.rafthttp.system.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.SidecarLauncher;
import dev.rafthttp.testkit.Soak;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Measures the resident memory of two sidecars and a relay with default launcher options under light load. */
@Tag("service")
class ResidentMemoryIT {
    /**
     * The total number of messages, equivalent to 300 per second for ten minutes. Shorter runs send at a higher rate to
     * reach the same total.
     */
    private static final int MESSAGES = 180_000;

    private static final Duration DURATION = Soak.of(Duration.ofMinutes(10));
    /**
     * Limits the messages in flight, because a backlog would grow the heap on a busy machine. The value matches the
     * number of writers in the store benchmark.
     */
    private static final int MAX_IN_FLIGHT = 64;

    private static final int SAMPLES = 10;
    private static final ByteString DATA = ByteString.copyFrom(new byte[1_500]);
    private static final int MAX_MIB = 100;

    /**
     * The maximum growth in resident memory between early and late samples. A leak of 200 bytes per message would
     * exceed this limit.
     */
    private static final int MAX_GROWTH_MIB = 10;

    private final List<URI> urls = Stream.generate(FreeUrls::next).limit(7).toList();
    private final Map<String, ChildProcess> processes = new LinkedHashMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong received = new AtomicLong();
    private final AtomicLong lastReceivedIndex = new AtomicLong();

    @TempDir
    private Path directory;

    @AfterEach
    void stop() {
        timer.shutdownNow();
        processes.values().forEach(ChildProcess::close);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void shouldKeepResidentMemoryBoundedUnderSteadyLoad() throws Exception {
        Path home = Distribution.unpack(directory);
        Distribution.createCache(home);
        start(
                home,
                "relay",
                urls.get(6),
                List.of(
                        "relay",
                        "--cluster-id=1",
                        "--member-ids=a=1,b=2",
                        "--initial-cluster=a=" + urls.get(0) + ",b=" + urls.get(1),
                        "--targets=a=" + urls.get(2) + ",b=" + urls.get(3)));
        for (int id = 1; id <= 2; id++) {
            SidecarLauncher sidecar = SidecarLauncher.member(String.valueOf(id), "1")
                    .peers(urls.subList(0, 2))
                    .options("--peer-dialect=etcd", "--listen-peer-urls=" + urls.get(1 + id));
            start(home, "sidecar " + id, urls.get(3 + id), sidecar.arguments());
        }
        Map<String, List<Long>> mib = new LinkedHashMap<>();
        try (SidecarClient leader = node(1);
                SidecarClient follower = node(2)) {
            leader.start();
            follower.start();
            await().until(() -> {
                leader.send(append(1));
                return received.get() > 0;
            });
            Runnable send = () -> leader.send(append(sent.incrementAndGet()));
            ScheduledFuture<?> load = timer.scheduleAtFixedRate(
                    () -> {
                        if (sent.get() - lastReceivedIndex.get() < MAX_IN_FLIGHT) {
                            send.run();
                        }
                    },
                    0,
                    DURATION.toNanos() / MESSAGES,
                    TimeUnit.NANOSECONDS);
            // A session that times out on a busy machine loses all messages in flight. A probe reopens the window.
            ScheduledFuture<?> probes = timer.scheduleWithFixedDelay(send, 1, 1, TimeUnit.SECONDS);
            for (long sample = 1; sample <= SAMPLES; sample++) {
                long messages = sample * MESSAGES / SAMPLES;
                await().atMost(DURATION.plusMinutes(2)).until(() -> received.get() >= messages);
                for (String name : processes.keySet()) {
                    mib.computeIfAbsent(name, any -> new ArrayList<>()).add(mib(name, "VmRSS"));
                }
            }
            load.cancel(false);
            probes.cancel(false);
        }

        for (String name : processes.keySet()) {
            List<Long> samples = mib.get(name);
            long peak = mib(name, "VmHWM");
            System.out.println(name + ": peak RSS " + peak + " MiB, samples " + samples);
            assertThat(peak).as("peak RSS of %s in MiB", name).isLessThanOrEqualTo(MAX_MIB);
            // Compare the lowest late sample with the highest early sample, because JIT compilation causes short spikes
            // of several MiB.
            assertThat(Collections.min(samples.subList(7, SAMPLES)) - Collections.max(samples.subList(2, 5)))
                    .as("RSS growth of %s in MiB, samples %s", name, samples)
                    .isLessThanOrEqualTo(MAX_GROWTH_MIB);
        }
    }

    private void start(Path home, String name, URI api, List<String> arguments) {
        List<String> all = new ArrayList<>(arguments);
        all.add("--listen-node=" + api);
        ChildProcess process = Distribution.rafthttp(home, all).start(directory.resolve(name + ".log"));
        processes.put(name, process);
        process.awaitHealthy(api);
    }

    private SidecarClient node(int id) {
        RaftCallback counting = envelope -> {
            received.incrementAndGet();
            lastReceivedIndex.set(envelope.message().getIndex() + 1);
            return RaftCallback.ACCEPTED;
        };
        return SidecarClient.builder(urls.get(3 + id), new MemberId(id), new ClusterId(1))
                .build(counting);
    }

    private static Message append(long index) {
        return Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setFrom(1)
                .setTo(2)
                .setTerm(1)
                .setLogTerm(1)
                .setIndex(index - 1)
                .addEntries(Entry.newBuilder().setTerm(1).setIndex(index).setData(DATA))
                .build();
    }

    /** Reads a field from {@code /proc/PID/status} and converts it from KiB to MiB. */
    private long mib(String name, String field) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + processes.get(name).pid() + "/status")).stream()
                        .filter(line -> line.startsWith(field + ":"))
                        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                        .findFirst()
                        .orElseThrow()
                >> 10;
    }
}
