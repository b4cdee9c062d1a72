package dev.rafthttp.internal.http;

import static dev.rafthttp.internal.http.ClientAddress.PRIORITY_CONNECTIONS;
import static dev.rafthttp.internal.http.UnauthenticatedExecutor.HANDSHAKE_TURNS;
import static dev.rafthttp.internal.http.UnauthenticatedExecutor.ROUND_ROBIN_INTERVAL;
import static dev.rafthttp.internal.http.UnauthenticatedExecutor.THREADS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.internal.http.UnauthenticatedExecutor.Client;
import dev.rafthttp.internal.jetty.FallbackPool;
import dev.rafthttp.testkit.ManualExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the order of turns. Each connection has input again as soon as its previous turn has run. */
class UnauthenticatedExecutorTest {
    private static final ClientAddress MEMBER = new ClientAddress("10.0.1.1", true);

    /** A ClientHello, the client's certificate, and the request. */
    private static final int HANDSHAKE = 3;

    private final ManualExecutor pool = new ManualExecutor();
    private final UnauthenticatedExecutor executor = new UnauthenticatedExecutor(pool);

    /** The name of the connection that had each turn. */
    private final List<String> served = new ArrayList<>();

    @BeforeEach
    void occupyAllThreads() {
        for (int i = 0; i < THREADS; i++) {
            executor.newClient(unknown(0)).execute(() -> {}, false);
        }
    }

    @Test
    void shouldAlternateBetweenAddressesStartingWithNewestConnections() {
        List.of("a1", "a2", "a3").forEach(name -> connect(name, unknown(1), 1));
        List.of("b1", "b2").forEach(name -> connect(name, unknown(2), 1));

        assertThat(pool.pending()).isEqualTo(THREADS);
        pool.runAll();

        assertThat(served).containsExactly("a3", "b2", "a2", "b1", "a1");
    }

    /** Two tasks are running, one waits in the pool's queue, and the rest wait for their turn. */
    @Test
    void shouldRunQueuedTasksWithoutErrorWhenPoolStops() throws Exception {
        QueuedThreadPool stopping = new FallbackPool("stopping", THREADS, THREADS, 60_000);
        stopping.setReservedThreads(0);
        stopping.start();
        UnauthenticatedExecutor turns = new UnauthenticatedExecutor(stopping);
        CountDownLatch running = new CountDownLatch(THREADS);
        CountDownLatch released = new CountDownLatch(11);
        CompletableFuture<Void> proceed = new CompletableFuture<>();
        for (int i = 0; i < THREADS; i++) {
            turns.newClient(unknown(1))
                    .execute(
                            () -> {
                                running.countDown();
                                proceed.join();
                            },
                            false);
        }
        running.await();
        turns.lifecycle().execute(released::countDown);
        for (int i = 0; i < 10; i++) {
            turns.newClient(unknown(2)).execute(released::countDown, false);
        }

        CompletableFuture<Void> stopped =
                CompletableFuture.runAsync(() -> LifeCycle.stop(stopping), task -> new Thread(task).start());
        await().until(() -> stopping.getThreads() == 0);
        proceed.complete(null);

        stopped.join();
        await().until(() -> released.getCount() == 0);
    }

    @Test
    void shouldFinishStartedHandshakesWhenManyWait() {
        for (int i = 1; i <= 100; i++) {
            connect("c" + i, unknown(i), HANDSHAKE);
        }

        pool.runAll();

        assertThat(served).hasSize(100 * HANDSHAKE);
        assertThat(served)
                .allSatisfy(name -> assertThat(served.lastIndexOf(name) - served.indexOf(name))
                        .isLessThan(4 * HANDSHAKE));
    }

    @Test
    void shouldEndPriorityWhenClientsDribble() {
        for (int i = 1; i <= 10; i++) {
            connect("dribbler", unknown(1), 1000);
        }
        int prioritized = 10 * HANDSHAKE_TURNS;
        connectAfter(2 * prioritized, () -> {
            for (int i = 1; i <= 100; i++) {
                connect("new", unknown(2), 1);
            }
        });

        assertThat(served.lastIndexOf("new") - served.indexOf("new")).isLessThanOrEqualTo(2 * 100);
    }

    @Test
    void shouldNotPrioritizeClientsThatHaveSentOnlyPartOfTheirHello() {
        List<Client> flood = Stream.generate(() -> connect("first byte", unknown(1), 1))
                .limit(100)
                .toList();
        pool.runAll();
        served.clear();

        flood.forEach(client -> client.execute(() -> served.add("rest"), false));
        connect("joining", unknown(2), 1);
        pool.runAll();

        assertThat(served.indexOf("joining")).isLessThanOrEqualTo(THREADS + 1);
    }

    @Test
    void shouldServeMemberAddressBeforeFloodFromManyAddresses() {
        for (int i = 1; i <= 200; i++) {
            connect("flood", unknown(i), HANDSHAKE);
        }

        connectAfter(20, () -> connect("member", MEMBER, HANDSHAKE));

        assertThat(served.lastIndexOf("member")).isLessThan(20 + 4 * HANDSHAKE);
    }

    @Test
    void shouldPrioritizeOnlyNewestConnectionsOfMemberAddress() {
        for (int i = 1; i <= 100; i++) {
            connect("other", unknown(i), 1);
        }
        for (int i = 0; i < 20; i++) {
            connect(i < 20 - PRIORITY_CONNECTIONS ? "further" : "newest", MEMBER, 1);
        }

        pool.runAll();

        assertThat(served.lastIndexOf("newest")).isLessThan(2 * PRIORITY_CONNECTIONS);
        assertThat(served.indexOf("further")).isGreaterThan(served.lastIndexOf("other"));
        assertThat(served).hasSize(120);
    }

    @Test
    void shouldServeUnknownAddressWhileMemberAddressNeverPauses() {
        for (int i = 0; i < PRIORITY_CONNECTIONS; i++) {
            connect("flood", MEMBER, 1000);
        }

        connectAfter(100, () -> connect("joining", unknown(1), HANDSHAKE));

        assertThat(served.lastIndexOf("joining")).isLessThan(100 + 3 * HANDSHAKE * ROUND_ROBIN_INTERVAL);
    }

    @Test
    void shouldServeMemberWhileOthersPipelineRequestsFromItsAddress() {
        for (int i = 0; i < 100; i++) {
            connect("flood", MEMBER, 100);
        }

        connectAfter(2000, () -> connect("member", MEMBER, HANDSHAKE));

        assertThat(served.lastIndexOf("member")).isLessThan(2000 + 4 * HANDSHAKE);
    }

    @Test
    void shouldNotKeepClosedConnectionInQueue() {
        Client closed = connect("closed", MEMBER, 1);
        for (int i = 0; i < PRIORITY_CONNECTIONS; i++) {
            connect("open", MEMBER, 1);
        }

        closed.onClosed();
        pool.runAll();

        assertThat(served).hasSize(1 + PRIORITY_CONNECTIONS).startsWith("closed");
    }

    @Test
    void shouldRestoreLimitAfterTasksThrowOrReleaseTheirThread() {
        executor.newClient(unknown(1)).execute(UnauthenticatedExecutor::releaseCurrentThread, false);
        executor.newClient(unknown(1))
                .execute(
                        () -> {
                            throw new IllegalStateException();
                        },
                        false);
        assertThatIllegalStateException().isThrownBy(pool::runAll);

        List.of("a", "b", "c", "d").forEach(name -> connect(name, unknown(1), 1));

        assertThat(pool.pending()).isEqualTo(THREADS);
    }

    private static ClientAddress unknown(int host) {
        return new ClientAddress("10.0.0." + host, false);
    }

    private Client connect(String name, ClientAddress address, int turns) {
        Client client = executor.newClient(address);
        submit(client, name, turns);
        return client;
    }

    private void submit(Client client, String name, int turns) {
        client.execute(
                () -> {
                    served.add(name);
                    if (turns > 1) {
                        submit(client, name, turns - 1);
                    }
                },
                true);
    }

    /** Runs the given number of turns, then the action, then all remaining turns. */
    private void connectAfter(int turns, Runnable action) {
        while (served.size() < turns) {
            pool.runNext();
        }
        action.run();
        pool.runAll();
    }
}
