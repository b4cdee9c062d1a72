package dev.rafthttp.internal.client.connector;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.util.Promise;
import org.eclipse.jetty.util.component.AbstractLifeCycle;
import org.eclipse.jetty.util.thread.Scheduler;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeerAddressesTest {
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(1);

    /** The name server's records. */
    private final Map<String, String> records = new HashMap<>();

    /** The message of the simulated lookup failure, or empty if lookups succeed. */
    private String failure = "";

    private final List<String> lookedUp = new ArrayList<>();
    /** Pending lookups. Leaving one queued simulates a busy pool or an unresponsive name server. */
    private final Queue<Runnable> lookups = new ArrayDeque<>();

    private Executor pool = lookups::add;

    private final ManualScheduler scheduler = new ManualScheduler();
    private final PeerAddresses addresses = new PeerAddresses(
            this::lookUp, task -> pool.execute(task), scheduler, LOOKUP_TIMEOUT, PeerAddresses.FALLBACK_DELAY);

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "10.0.12.200", "[::1]", "[fe80::1:2]", "[::ffff:10.0.0.1]"})
    void shouldSkipLookupForIpLiteral(String host) {
        Dial dial = dial(URI.create("http://" + host + ":2380").getHost());

        assertThat(lookups).isEmpty();
        assertThat(dial.found).singleElement().satisfies(address -> {
            assertThat(address.isUnresolved()).isFalse();
            assertThat(address.getPort()).isEqualTo(2380);
        });
    }

    @Test
    void shouldLookUpNamesResemblingIpLiterals() {
        List<String> names = List.of("localhost", "etcd-0.etcd", "cafe", "10.example", "a1.b2");

        names.forEach(name -> records.put(name, "10.0.0.1"));
        names.forEach(this::dial);
        lookups.forEach(Runnable::run);

        assertThat(lookedUp).isEqualTo(names);
    }

    @Test
    void shouldKnowAddressesOfNameThatWasNeverDialed() {
        records.put("etcd-0", "10.0.0.1");
        assertThat(addresses.known("etcd-0")).isEmpty();

        completeLookup();

        assertThat(addresses.known("etcd-0")).map(InetAddress::getHostAddress).containsExactly("10.0.0.1");
        assertThat(addresses.known("10.0.0.2")).map(InetAddress::getHostAddress).containsExactly("10.0.0.2");
        assertThat(lookups).isEmpty();
    }

    @Test
    void shouldResolveAgainForEachDial() {
        records.put("etcd-0", "10.0.0.1");
        Dial before = dial("etcd-0");
        completeLookup();
        records.put("etcd-0", "10.0.0.2");
        Dial after = dial("etcd-0");
        completeLookup();

        assertThat(before.found).containsExactly(new InetSocketAddress("10.0.0.1", 2380));
        assertThat(after.found).containsExactly(new InetSocketAddress("10.0.0.2", 2380));
        assertThat(scheduler.pending()).isZero();
    }

    @Test
    void shouldForgetLeastRecentlyUsedNameWhenCacheIsFull() {
        for (int i = 0; i <= PeerAddresses.MAX_NAMES; i++) {
            records.put("etcd-" + i, "10.0.0.1");
            dial("etcd-" + i);
            completeLookup();
        }
        failure = "Temporary failure in name resolution";

        Dial cached = dial("etcd-1");
        completeLookup();
        Dial forgotten = dial("etcd-0");
        completeLookup();

        assertThat(cached.found).hasSize(1);
        assertThat(forgotten.found).isNullOrEmpty();
    }

    @Test
    void shouldShareLookupBetweenConcurrentDials() {
        records.put("etcd-0", "10.0.0.1");
        Dial one = dial("etcd-0");
        Dial other = dial("etcd-0");
        assertThat(lookups).hasSize(1);
        completeLookup();

        assertThat(one.found).isEqualTo(other.found).hasSize(1);
    }

    @Test
    void shouldUseCachedAddressWhenLookupIsSlow() {
        records.put("etcd-0", "10.0.0.1");
        dial("etcd-0");
        completeLookup();
        Dial dial = dial("etcd-0");
        scheduler.advance(PeerAddresses.FALLBACK_DELAY.minusMillis(1));
        assertThat(dial.isDone()).isFalse();

        scheduler.advance(Duration.ofMillis(1));

        assertThat(dial.found).containsExactly(new InetSocketAddress("10.0.0.1", 2380));
    }

    @Test
    void shouldUseLateLookupResultForNextDial() {
        records.put("etcd-0", "10.0.0.1");
        dial("etcd-0");
        completeLookup();
        Dial first = dial("etcd-0");
        scheduler.advance(PeerAddresses.FALLBACK_DELAY);
        records.put("etcd-0", "10.0.0.2");
        Dial second = dial("etcd-0");
        completeLookup();

        assertThat(lookups).isEmpty();
        assertThat(first.found).containsExactly(new InetSocketAddress("10.0.0.1", 2380));
        assertThat(second.found).containsExactly(new InetSocketAddress("10.0.0.2", 2380));
    }

    @Test
    void shouldTimeOutWhenLookupIsSlowAndCacheIsEmpty() {
        Dial dial = dial("etcd-0");
        scheduler.advance(LOOKUP_TIMEOUT);

        assertThat(dial.failure)
                .isInstanceOf(TimeoutException.class)
                .hasMessage("DNS lookup of etcd-0 timed out after 1000 ms");
    }

    @Test
    void shouldFailWhenNameDoesNotExist() {
        records.put("etcd-0", "10.0.0.1");
        dial("etcd-0");
        completeLookup();
        failure = "etcd-0: Name or service not known";
        Dial dial = dial("etcd-0");
        completeLookup();

        assertThat(dial.failure).isInstanceOf(UnknownHostException.class).hasMessage(failure);
    }

    /**
     * Uses the exception messages that Java produces with glibc, including a cached failure and a localized message.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "etcd-0: Temporary failure in name resolution",
                "etcd-0: No address associated with hostname",
                "etcd-0",
                "etcd-0: Der Name oder der Dienst ist nicht bekannt"
            })
    void shouldUseCachedAddressWhenFailureIsTemporary(String message) {
        records.put("etcd-0", "10.0.0.1");
        dial("etcd-0");
        completeLookup();
        failure = message;
        for (int i = 0; i < 3; i++) {
            Dial dial = dial("etcd-0");
            completeLookup();

            assertThat(dial.found).containsExactly(new InetSocketAddress("10.0.0.1", 2380));
        }
        assertThat(scheduler.pending()).isZero();
    }

    @Test
    void shouldUseCachedAddressWhenLookupThrows() {
        records.put("etcd-0", "10.0.0.1");
        dial("etcd-0");
        completeLookup();
        records.put("etcd-0", "no address");
        Dial dial = dial("etcd-0");
        completeLookup();

        assertThat(dial.found).containsExactly(new InetSocketAddress("10.0.0.1", 2380));
    }

    @Test
    void shouldRetryLookupAfterOutOfMemoryError() {
        records.put("etcd-0", "10.0.0.1");
        OutOfMemoryError noMemory = new OutOfMemoryError("simulated");
        pool = task -> {
            throw noMemory;
        };
        Dial before = dial("etcd-0");
        pool = lookups::add;
        Dial after = dial("etcd-0");
        completeLookup();

        assertThat(before.failure).isSameAs(noMemory);
        assertThat(after.found).containsExactly(new InetSocketAddress("10.0.0.1", 2380));
    }

    @Test
    void shouldFailWhenLookupFailsAndCacheIsEmpty() {
        failure = "etcd-0: Temporary failure in name resolution";
        Dial dial = dial("etcd-0");
        completeLookup();

        assertThat(dial.failure).isInstanceOf(UnknownHostException.class).hasMessage(failure);
    }

    @Test
    void shouldClearCacheWhenNameNoLongerExists() {
        records.put("etcd-0", "10.0.0.1");
        dial("etcd-0");
        completeLookup();
        failure = "etcd-0: Name or service not known";
        dial("etcd-0");
        completeLookup();
        // When Java serves a failure from its negative cache, the exception message is just the host name.
        failure = "etcd-0";
        Dial dial = dial("etcd-0");
        completeLookup();

        assertThat(dial.failure).isInstanceOf(UnknownHostException.class).hasMessage("etcd-0");
    }

    private InetAddress[] lookUp(String host) throws UnknownHostException {
        lookedUp.add(host);
        if (!failure.isEmpty()) {
            throw new UnknownHostException(failure);
        }
        if (records.get(host).equals("no address")) {
            throw new IllegalStateException("a broken resolver");
        }
        return new InetAddress[] {InetAddress.getByName(records.get(host))};
    }

    /** Completes the oldest pending lookup. */
    private void completeLookup() {
        lookups.remove().run();
    }

    private Dial dial(String host) {
        Dial dial = new Dial();
        addresses.resolve(host, 2380, Map.of(), dial);
        return dial;
    }

    private static final class Dial implements Promise<List<InetSocketAddress>> {
        private final List<InetSocketAddress> found = new ArrayList<>();
        private Throwable failure;

        @Override
        public void succeeded(List<InetSocketAddress> result) {
            assertThat(isDone()).isFalse();
            found.addAll(result);
        }

        @Override
        public void failed(Throwable cause) {
            assertThat(isDone()).isFalse();
            failure = cause;
        }

        boolean isDone() {
            return failure != null || !found.isEmpty();
        }
    }

    /** A scheduler driven by virtual time. */
    private static final class ManualScheduler extends AbstractLifeCycle implements Scheduler {
        private record Timer(Runnable task, long dueMillis) {}

        private final List<Timer> timers = new ArrayList<>();
        private long nowMillis;

        @Override
        public Task schedule(Runnable task, long delay, TimeUnit unit) {
            Timer timer = new Timer(task, nowMillis + unit.toMillis(delay));
            timers.add(timer);
            return () -> timers.remove(timer);
        }

        void advance(Duration duration) {
            nowMillis += duration.toMillis();
            List<Timer> due = timers.stream()
                    .filter(timer -> timer.dueMillis <= nowMillis)
                    .toList();
            timers.removeAll(due);
            due.forEach(timer -> timer.task.run());
        }

        int pending() {
            return timers.size();
        }
    }
}
