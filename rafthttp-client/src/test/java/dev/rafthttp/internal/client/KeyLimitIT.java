package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.tls.PeerTls;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests stream renewal before the TLS key usage limit is reached. Runs in a separate JVM, because the limit is read
 * only once per JVM.
 */
class KeyLimitIT {
    private static final int LIMIT = 4 << 20;

    @Test
    void shouldRenewPullStreamBeforeTlsKeyLimit(@TempDir Path directory) {
        Command.Result result =
                Jvm.main(Jvm.QUICK, Member.class, List.of(directory.toString())).run();

        assertThat(result.status()).as(result.output()).isZero();
    }

    static final class Member {
        private Member() {}

        public static void main(String[] args) throws Exception {
            Security.setProperty("jdk.tls.keyLimits", "AES/GCM/NoPadding KeyUpdate " + LIMIT);
            PeerTls tls = new TestCa("ca").mutual(Path.of(args[0]), "member", "127.0.0.1");
            RecordingCallback raft = new RecordingCallback();
            Message large = Transports.fromPeer(Transports.app(1, LIMIT / 2));
            Message small = Transports.fromPeer(Transports.heartbeat(1));
            try (ScriptedPeer peer = ScriptedPeer.listening(
                                    TlsMaterial.load(tls).newContext().getServerSocketFactory())
                            .writeStreams(Transports.LOCAL.toString());
                    PeerManagers managers = new PeerManagers()) {
                PeerManager manager =
                        managers.started(Transports.pullConfig().tls(tls).peerUrls(List.of()), raft, peer.url());
                ScriptedResponse first = peer.awaitResponse(Lane.MESSAGE);

                first.send(ScriptedResponse.frames(Lane.MESSAGE, List.of(large)));

                ScriptedResponse second = peer.awaitResponse(Lane.MESSAGE);
                second.send(ScriptedResponse.frames(Lane.MESSAGE, List.of(small)));
                first.end();
                await().until(() -> raft.processed().equals(List.of(large, small)) && first.isClosed());
                assertThat(manager.activeSince(Transports.REMOTE)).isPresent();
                assertThat(peer.requests(ScriptedPeer.PULL_MESSAGE)).hasSize(2);
            }
        }
    }
}
