package dev.rafthttp.sidecar.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.client.TrustedCa;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsContexts;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.Parts;
import dev.rafthttp.tls.PeerTls;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CallbackTlsTest {
    private final Queue<String> received = new ConcurrentLinkedQueue<>();

    @TempDir
    private Path directory;

    @Test
    void shouldPostWithTokenOverTls() throws Exception {
        PeerTls files = new TestCa("ca").mutual(directory, "node", "127.0.0.1");
        HttpsServer node = HttpsServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
        node.setHttpsConfigurator(new HttpsConfigurator(TlsContexts.load(files)));
        node.createContext("/take", exchange -> {
            int bytes = exchange.getRequestBody().readAllBytes().length;
            received.add(exchange.getRequestHeaders().getFirst("Authorization") + " " + (bytes > 0));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        node.start();
        NodeAttachment attachment = Parts.attachment();
        TokenFile token = TokenFile.read(Files.writeString(directory.resolve("token"), "secret"));
        TrustedCa trusted = TrustedCa.read(files.trustedCaFile().orElseThrow());
        URI url = URI.create("https://127.0.0.1:" + node.getAddress().getPort() + "/take");
        try (CallbackPoster poster = new CallbackPoster(url, Optional.of(token), Optional.of(trusted), attachment)) {
            poster.start();
            await().until(attachment::isAttached);
            attachment.put(new Envelope(
                    new MemberId(1),
                    0,
                    Message.newBuilder().setType(MessageType.MsgAppResp).build()));

            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(received).contains("Bearer secret false", "Bearer secret true"));
        } finally {
            node.stop(0);
        }
    }
}
