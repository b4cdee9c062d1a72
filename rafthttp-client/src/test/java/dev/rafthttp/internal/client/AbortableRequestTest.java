package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.jetty.client.Request;
import org.junit.jupiter.api.Test;

class AbortableRequestTest {
    private static final IOException FIRST = new IOException("first");
    private static final IOException SECOND = new IOException("second");

    private final List<String> calls = new ArrayList<>();
    private Runnable whileSending = () -> {};
    private final AbortableRequest request = new AbortableRequest(scripted());

    /** Returns a stub request that records calls to {@code send} and {@code abort}. */
    private Request scripted() {
        return (Request) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Request.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("send")) {
                        calls.add("send");
                        whileSending.run();
                        calls.add("sent");
                        return null;
                    }
                    calls.add(method.getName() + " " + ((Throwable) arguments[0]).getMessage());
                    return null;
                });
    }

    @Test
    void shouldAbortImmediatelyWhenAlreadySent() {
        request.send(result -> {});

        request.abort(FIRST);

        assertThat(calls).containsExactly("send", "sent", "abort first");
    }

    @Test
    void shouldDeferAbortWhenSendIsInProgress() {
        whileSending = () -> request.abort(FIRST);

        request.send(result -> {});

        assertThat(calls).containsExactly("send", "sent", "abort first");
    }

    @Test
    void shouldDeferAbortUntilRequestIsSent() {
        request.abort(FIRST);

        request.send(result -> {});

        assertThat(calls).containsExactly("send", "sent", "abort first");
    }

    @Test
    void shouldIgnoreSecondAbort() {
        request.send(result -> {});

        request.abort(FIRST);
        request.abort(SECOND);

        assertThat(calls).containsExactly("send", "sent", "abort first");
    }
}
