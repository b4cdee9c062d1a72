package dev.rafthttp.cli.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WarmUpTest {
    @Test
    void shouldCompleteHandshakeWhenTlsIsMutual(@TempDir Path directory) {
        PeerTls tls = new TestCa("ca").mutual(directory, "a", "127.0.0.1");

        assertThatNoException().isThrownBy(() -> WarmUpHandshake.run(tls));
    }

    @Test
    void shouldAbortStepWithoutWaitingForItWhenCommandIsStopped() throws InterruptedException {
        Semaphore finish = new Semaphore(0);
        CompletableFuture<Boolean> wasInterrupted = new CompletableFuture<>();
        WarmUp warmUp = new WarmUp();
        warmUp.start(() -> {
            finish.acquireUninterruptibly();
            wasInterrupted.complete(Thread.interrupted());
        });

        assertThat(warmUp.await(new CountDownLatch(0))).isFalse();

        finish.release();
        assertThat(wasInterrupted.join()).isTrue();
    }

    @Test
    void shouldLogCauseAndContinueWhenStepFails() throws InterruptedException {
        WarmUp warmUp = new WarmUp();
        warmUp.start(() -> {
            throw new IOException("no loopback address");
        });

        try (LogLines log = LogLines.of(WarmUp.class)) {
            assertThat(warmUp.await(new CountDownLatch(1))).isTrue();

            assertThat(log.texts()).singleElement().asString().contains("skipped the warm-up", "no loopback address");
        }
    }
}
