package dev.rafthttp.system;

import static dev.rafthttp.testkit.KubernetesCorpus.FOLLOWER;
import static dev.rafthttp.testkit.KubernetesCorpus.LEADER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.luben.zstd.ZstdInputStream;
import dev.rafthttp.Checksums;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.PeerEncoding;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MsgAppV2Decoder;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.KubernetesCorpus;
import dev.rafthttp.testkit.TunnelProxy;
import dev.rafthttp.zstd.ZstdCompression;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Replays traffic recorded from a Kubernetes etcd leader through two sidecars, one message at a time. */
@Tag("network")
class KubernetesCorpusIT extends SidecarFixture {
    @Test
    @Timeout(600)
    void shouldReduceTrafficTenfoldWhenCompressionIsEnabled() throws Exception {
        List<Message> corpus = corpus();
        assertThat(corpus.size()).isEqualTo(KubernetesCorpus.MESSAGES);

        long plain = replay(corpus, PeerEncoding.DEFAULT);
        long compressed = replay(corpus, new PeerEncoding(Checksums.AUTO, Optional.of(new ZstdCompression())));

        System.out.printf("TCP payload: %d bytes uncompressed, %d bytes compressed%n", plain, compressed);
        assertThat(compressed).isBetween(1L, plain / 10);
    }

    /**
     * Replays the corpus and returns the number of TCP payload bytes that the sidecars exchanged in both directions.
     */
    private long replay(List<Message> corpus, PeerEncoding encoding) throws Exception {
        TunnelProxy proxy = new TunnelProxy();
        TestNode leader = startWithNode(options(LEADER, peerA, FOLLOWER, peerB, nodeA, encoding, proxy));
        TestNode follower = startWithNode(options(FOLLOWER, peerB, LEADER, peerA, nodeB, encoding, proxy));
        running.add(proxy);
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> firstPeerOf(nodeA)
                        .getAsJsonObject("lanes")
                        .getAsJsonObject("msgapp")
                        .get("attached")
                        .getAsBoolean());

        for (Message message : corpus) {
            leader.send(message);
            assertThat(follower.nextMessage()).isEqualTo(message);
        }

        long bytes = proxy.bytes();
        close();
        running.clear();
        return bytes;
    }

    private SidecarOptions options(
            long member, URI memberUrl, long other, URI otherUrl, URI node, PeerEncoding encoding, TunnelProxy proxy) {
        SidecarOptions defaults = Sidecars.options(
                new MemberId(member), memberUrl, new MemberId(other), otherUrl, node, directory, Optional.empty());
        return defaults.withTransport(TransportSettings.DEFAULT
                .withEncoding(encoding)
                .with(builder -> builder.forwardProxy(proxy.url()).unreachableTimeout(AWAIT_TIMEOUT)));
    }

    private static List<Message> corpus() throws IOException {
        List<Message> messages = new ArrayList<>();
        try (InputStream stream = new ZstdInputStream(KubernetesCorpus.openCompressed());
                FrameDecoder decoder = new MsgAppV2Decoder(FOLLOWER, LEADER, FrameLimits.DEFAULT)) {
            decoder.decode(ByteBuffer.wrap(stream.readAllBytes()), new FrameSink() {
                @Override
                public boolean message(Message message, int encodedBytes) {
                    return messages.add(message);
                }

                @Override
                public void linkHeartbeat() {}
            });
        }
        return messages;
    }
}
