package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KV;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/** Writers that put one key after the other through the members, and enter into the ledger what was acknowledged. */
final class Load implements AutoCloseable {
    /** A put that got no response for so long, as from a member that was killed, is given up, and its key with it. */
    private static final Duration GIVEN_UP_AFTER = Duration.ofSeconds(3);

    /** How long a put may take that has to be acknowledged: on a busy machine seconds. */
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    /** Per member. */
    private static final int WRITERS = 16;

    /** Per member, of puts that only have to be done soon: each waits for a disk, and the disk takes many at once. */
    private static final int WRITERS_THAT_FINISH = 48;

    /** Per member, of puts that have to be acknowledged: etcd gives up a put that it could not commit within 7 s. */
    private static final int BYTES_AT_ONCE = 4 << 20;

    /**
     * Between the puts of a writer that goes on while a test does something else. Without it the writers would fill the processor,
     * and all that the test waits for would take longer.
     */
    private static final Duration PAUSE = Duration.ofMillis(200);

    private final Ledger ledger;
    private final String prefix;
    private final String padding;
    private final long limit;
    private final Duration putTimeout;
    private final Duration pause;
    private final AtomicLong next = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong refused = new AtomicLong();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> writers = new ArrayList<>();
    private volatile boolean stopped;

    private Load(Ledger ledger, String prefix, int valueSize, long limit, Duration putTimeout, Duration pause) {
        this.ledger = ledger;
        this.prefix = prefix;
        this.padding = "x".repeat(valueSize);
        this.limit = limit;
        this.putTimeout = putTimeout;
        this.pause = pause;
    }

    /** Puts {@code count} keys through all members and returns when all were acknowledged. */
    static void put(
            EtcdCluster cluster, List<EtcdMember> through, Ledger ledger, String prefix, int count, int valueSize) {
        Load load = new Load(ledger, prefix, valueSize, count, PATIENCE, Duration.ZERO);
        load.start(cluster, through, Math.min(WRITERS_THAT_FINISH, Math.max(1, BYTES_AT_ONCE / valueSize)));
        load.finish();
        assertThat(load.acknowledged()).as("puts acknowledged, of %s", count).isEqualTo(count);
    }

    /** Puts small values through these members until it is closed. */
    static Load start(EtcdCluster cluster, List<EtcdMember> through, Ledger ledger, String prefix) {
        Load load = new Load(ledger, prefix, 64, Long.MAX_VALUE, GIVEN_UP_AFTER, PAUSE);
        load.start(cluster, through, WRITERS);
        return load;
    }

    long acknowledged() {
        return acknowledged.get();
    }

    /** Puts that failed, of which it is unknown whether they took place. */
    long refused() {
        return refused.get();
    }

    /** Stops the writers; fails if one of them did. */
    @Override
    public void close() {
        stopped = true;
        finish();
    }

    private void start(EtcdCluster cluster, List<EtcdMember> through, int writersPerMember) {
        for (EtcdMember member : through) {
            KV kv = cluster.client(member).getKVClient();
            for (int i = 0; i < writersPerMember; i++) {
                writers.add(threads.submit(() -> write(kv)));
            }
        }
    }

    private void write(KV kv) {
        boolean mustAllBePut = limit < Long.MAX_VALUE;
        try {
            for (long number = next.getAndIncrement(); number < limit && !stopped; number = next.getAndIncrement()) {
                // On a busy machine a leader may lose its office, and with it what it was about to commit.
                while (!put(kv, number) && mustAllBePut) {
                    TimeUnit.MILLISECONDS.sleep(PAUSE.toMillis());
                }
                TimeUnit.MILLISECONDS.sleep(pause.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Puts one key; whether that was acknowledged. */
    private boolean put(KV kv, long number) throws InterruptedException {
        String key = "%s/%08d".formatted(prefix, number);
        String value = number + padding;
        try {
            kv.put(bytes(key), bytes(value)).get(putTimeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException notAcknowledged) {
            refused.incrementAndGet();
            return false;
        }
        ledger.acknowledged(key, value);
        acknowledged.incrementAndGet();
        return true;
    }

    private void finish() {
        threads.shutdown();
        try {
            for (Future<?> writer : writers) {
                writer.get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("a writer failed", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while the writers finish", e);
        } finally {
            threads.shutdownNow();
        }
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
