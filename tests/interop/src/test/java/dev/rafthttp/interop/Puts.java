package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.WriteLoad;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.options.GetOption;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs a {@link WriteLoad} against etcd members and verifies that acknowledged writes are retained. */
final class Puts {
    /** Timeout for background puts. A put that times out, for example on a killed member, is not retried. */
    private static final Duration BACKGROUND_TIMEOUT = Duration.ofSeconds(3);

    /** Timeout for puts that must succeed. It is long because a put can take seconds on a busy machine. */
    private static final Duration BULK_TIMEOUT = Duration.ofMinutes(3);

    /** The number of background writers per member. */
    private static final int BACKGROUND_WRITERS = 16;

    /** The number of writers per member for bulk loads. High concurrency lets etcd batch its disk writes. */
    private static final int BULK_WRITERS = 48;

    /** Limits the bytes in flight per member, because etcd fails a put that does not commit within 7 s. */
    private static final int MAX_IN_FLIGHT_BYTES = 4 << 20;

    /** Delay between the puts of a background writer, so that the writers do not starve the test of CPU. */
    private static final Duration PAUSE = Duration.ofMillis(200);

    private static final int PAGE_SIZE = 1_000;
    private static final int TIMEOUT_SECONDS = 60;

    private final AcknowledgedWrites written;
    private final String prefix;
    private final String padding;
    private final Duration timeout;

    private Puts(AcknowledgedWrites written, String prefix, int valueSize, Duration timeout) {
        this.written = written;
        this.prefix = prefix;
        this.padding = "x".repeat(valueSize);
        this.timeout = timeout;
    }

    /** Puts {@code count} keys through the given members and waits until all are acknowledged. */
    static void complete(
            EtcdCluster cluster,
            List<EtcdMember> endpoints,
            AcknowledgedWrites written,
            String prefix,
            int count,
            int valueSize) {
        int writers = Math.min(BULK_WRITERS, Math.max(1, MAX_IN_FLIGHT_BYTES / valueSize));
        WriteLoad.complete(
                new Puts(written, prefix, valueSize, BULK_TIMEOUT).clients(cluster, endpoints, writers), count);
    }

    /** Starts a background load that puts small values through the given members until closed. */
    static WriteLoad start(EtcdCluster cluster, List<EtcdMember> endpoints, AcknowledgedWrites written, String prefix) {
        return WriteLoad.start(
                new Puts(written, prefix, 64, BACKGROUND_TIMEOUT).clients(cluster, endpoints, BACKGROUND_WRITERS),
                PAUSE);
    }

    private List<WriteLoad.Client> clients(EtcdCluster cluster, List<EtcdMember> endpoints, int perMember) {
        List<WriteLoad.Client> clients = new ArrayList<>();
        for (EtcdMember member : endpoints) {
            KV kv = cluster.client(member).getKVClient();
            for (int i = 0; i < perMember; i++) {
                clients.add(number -> put(kv, number));
            }
        }
        return clients;
    }

    private void put(KV kv, long number) throws IOException, InterruptedException {
        String key = "%s/%08d".formatted(prefix, number);
        String value = number + padding;
        try {
            kv.put(bytes(key), bytes(value)).get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("failed to put " + key, e);
        }
        written.add(key, value);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    /** Asserts that every acknowledged write is readable. Unacknowledged writes may also be present. */
    static void assertRetained(AcknowledgedWrites written, Client client) {
        assertThat(written.missingFrom(readAll(client)))
                .as("lost or modified keys (%s acknowledged)", written.size())
                .isEmpty();
    }

    private static Map<String, String> readAll(Client client) {
        Map<String, String> stored = new HashMap<>();
        ByteSequence from = ByteSequence.from(new byte[] {0});
        int limit = PAGE_SIZE;
        while (true) {
            GetResponse page;
            try {
                page = get(client, from, limit);
            } catch (IllegalStateException e) {
                if (limit == 1) {
                    throw e;
                }
                // The page may have exceeded the client's message size limit, so retry with a single key.
                limit = 1;
                continue;
            }
            limit = Math.min(PAGE_SIZE, 2 * limit);
            for (KeyValue pair : page.getKvs()) {
                stored.put(
                        pair.getKey().toString(StandardCharsets.UTF_8),
                        pair.getValue().toString(StandardCharsets.UTF_8));
            }
            if (!page.isMore()) {
                return stored;
            }
            from = page.getKvs().get(page.getKvs().size() - 1).getKey().concat(ByteSequence.from(new byte[] {0}));
        }
    }

    private static GetResponse get(Client client, ByteSequence from, int limit) {
        // A range end of a single zero byte selects all remaining keys.
        GetOption option = GetOption.builder()
                .withRange(ByteSequence.from(new byte[] {0}))
                .withLimit(limit)
                .build();
        try {
            return client.getKVClient().get(from, option).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("cannot read keys starting at " + from, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while reading keys", e);
        }
    }
}
