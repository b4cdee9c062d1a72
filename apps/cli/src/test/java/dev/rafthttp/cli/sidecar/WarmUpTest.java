package dev.rafthttp.cli.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.tls.PeerTls;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WarmUpTest {
    @Test
    void shouldCompleteHandshakeWhenTlsIsMutual(@TempDir Path directory) {
        PeerTls tls = new TestCa("ca").mutual(directory, "a", "127.0.0.1");

        assertThatNoException().isThrownBy(() -> WarmUpHandshake.run(tls));
    }

    @Test
    void shouldAbortHangingStepWhenCommandIsStopped() throws InterruptedException {
        AtomicBoolean hasEnded = new AtomicBoolean();
        WarmUp warmUp = new WarmUp();
        warmUp.start(() -> {
            try {
                new CountDownLatch(1).await();
            } finally {
                hasEnded.set(true);
            }
        });

        warmUp.await(new CountDownLatch(0));

        assertThat(hasEnded).isTrue();
    }
}
