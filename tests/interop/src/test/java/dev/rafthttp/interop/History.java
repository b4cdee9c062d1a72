package dev.rafthttp.interop;

import com.google.gson.Gson;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Records concurrent puts and gets of a few keys across all members, for a linearizability check by {@link Porcupine}.
 */
final class History implements AutoCloseable {
    private static final int CLIENTS = 8;
    private static final int KEYS = 8;

    /** Delay between consecutive operations of one client. */
    private static final int PAUSE_MILLIS = 20;

    private static final int TIMEOUT_SECONDS = 5;

    private final String prefix;
    private final Queue<Operation> operations = new ConcurrentLinkedQueue<>();
    private final AtomicLong values = new AtomicLong();
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(CLIENTS);
    private final List<Future<?>> clients = new ArrayList<>();

    /**
     * An operation as observed by its client. The component names are the JSON fields that the checker reads.
     *
     * @param value the value written or read, or empty if the key was absent
     * @param unknown whether the client received no response
     */
    private record Operation(
            int client, String key, boolean put, String value, long begin, long end, boolean unknown) {}

    private History(String prefix) {
        this.prefix = prefix;
    }

    /**
     * Starts the clients.
     *
     * @param prefix a key prefix reserved for this history
     */
    static History start(EtcdCluster cluster, String prefix) {
        History history = new History(prefix);
        List<KV> members = new ArrayList<>();
        for (EtcdMember member : cluster.members()) {
            members.add(cluster.client(member).getKVClient());
        }
        for (int i = 0; i < CLIENTS; i++) {
            int client = i;
            Random random = new Random(client);
            history.clients.add(history.threads.scheduleWithFixedDelay(
                    () -> history.operate(client, members.get(random.nextInt(members.size())), random),
                    0,
                    PAUSE_MILLIS,
                    TimeUnit.MILLISECONDS));
        }
        return history;
    }

    private void operate(int client, KV member, Random random) {
        String key = prefix + "/" + random.nextInt(KEYS);
        boolean put = random.nextBoolean();
        String value = put ? Long.toString(values.incrementAndGet()) : "";
        long begin = System.nanoTime();
        boolean unknown = false;
        try {
            if (put) {
                member.put(bytes(key), bytes(value)).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            } else {
                List<KeyValue> found = member.get(bytes(key))
                        .get(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .getKvs();
                value = found.isEmpty() ? "" : found.get(0).getValue().toString(StandardCharsets.UTF_8);
            }
        } catch (ExecutionException | TimeoutException noResponse) {
            unknown = true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            unknown = true;
        }
        operations.add(new Operation(client, key, put, value, begin, System.nanoTime(), unknown));
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    /** Stops the clients and writes the history to a file, one operation per line. */
    Path write(Path file) {
        close();
        Gson gson = new Gson();
        try (Writer out = Files.newBufferedWriter(file)) {
            for (Operation each : operations) {
                out.write(gson.toJson(each) + "\n");
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write history to " + file, e);
        }
        return file;
    }

    /** Stops the clients, and throws if any of them failed. */
    @Override
    public void close() {
        threads.shutdown();
        try {
            if (!threads.awaitTermination(2 * TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException("timed out waiting for history clients to stop");
            }
            for (Future<?> client : clients) {
                // shutdown() cancels every client task that is still scheduled, so a task that was not canceled must
                // have failed.
                if (!client.isCancelled()) {
                    client.get();
                }
            }
        } catch (ExecutionException e) {
            throw new IllegalStateException("history client failed", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            threads.shutdownNow();
        }
    }
}
