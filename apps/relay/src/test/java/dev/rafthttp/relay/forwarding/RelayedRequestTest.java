package dev.rafthttp.relay.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.Stubs;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.Request;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** No two threads are within Jetty's request at the same time. */
class RelayedRequestTest {
    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> mayReturn = new CompletableFuture<>();
    private final RelayedRequest request = new RelayedRequest(Stubs.of(Request.class, (method, given) -> {
        if (method.equals("getHeaders")) {
            return HttpFields.EMPTY;
        }
        calls.add(method);
        return mayReturn.join();
    }));

    @AfterEach
    void release() {
        mayReturn.complete(null);
    }

    @Test
    void shouldFailTheRequestOnlyWhenADemandHasReturned() {
        new Thread(() -> request.demand(() -> {})).start();
        await().until(() -> calls.contains("demand"));

        Thread failing = new Thread(() -> request.fail(new IOException("the next hop is gone")));
        failing.start();

        await().until(() -> failing.getState() == Thread.State.BLOCKED || calls.size() > 1);
        assertThat(calls).containsExactly("demand");
        release();
        await().until(() -> calls.contains("fail"));
    }

    @Test
    void shouldLeaveTheRequestAloneWhenItIsAbandoned() {
        release();
        request.abandon();

        request.read();
        request.demand(() -> {});
        request.fail(new IOException("late"));

        assertThat(calls).isEmpty();
    }
}
