package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.testkit.LogLines;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

class LoopbackListenerIT {
    @Test
    void shouldWarnWhenRemotePeerIsAddedToLoopbackListener() {
        try (LogLines log = LogLines.named("dev.rafthttp.internal.client.LoopbackCheck");
                JettyRaftTransport transport = JettyRaftTransport.builder(new MemberId(1), new ClusterId(1))
                        .listen("127.0.0.1", 0)
                        .build(envelope -> RaftCallback.ACCEPTED)) {
            transport.start();

            transport.addPeer(new MemberId(2), List.of(URI.create("http://192.0.2.2:2380")));

            await().untilAsserted(() -> assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains("listens only on loopback", "127.0.0.1", "192.0.2.2"));
        }
    }
}
