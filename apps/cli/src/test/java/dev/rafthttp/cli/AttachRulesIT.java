package dev.rafthttp.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.End;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Ping;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.session.Welcome;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.SocketServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that {@code attach} follows the rules of docs/reference/session.md, against a scripted sidecar. */
class AttachRulesIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String STATUS = "{\"member\":\"a\",\"cluster\":\"c1\",\"peers\":[],\"problems\":[]}";
    private static final int MAX_MESSAGE_BYTES = 1 << 20;
    private static final int MAX_FRAME_BYTES = (2 << 20) + MAX_MESSAGE_BYTES;

    private final SocketServer sidecar = SocketServer.bind(0);
    private final CompletableFuture<Boolean> isSnapshotAccepted = new CompletableFuture<>();

    @TempDir
    private Path directory;

    @AfterEach
    void stopSidecar() {
        sidecar.close();
    }

    @ParameterizedTest
    @CsvSource({"3, snapshot data ended after 3 of 4 bytes", "5, snapshot data exceeds the offered size of 4 bytes"})
    void shouldNotAcceptSnapshotWhenDataDiffersFromOfferedSize(int bytes, String error) {
        SnapshotOffer.Builder offer = SnapshotOffer.newBuilder()
                .setId(1)
                .setSize(4)
                .setInline(true)
                .setMessage(fromPeer(MessageType.MsgSnap, 0));
        startSidecar(bytes, ToNode.newBuilder().setSnapshotOffer(offer));

        try (ChildProcess attach = attach(sidecar.url().toString())) {
            assertThat(isSnapshotAccepted).succeedsWithin(TIMEOUT).isEqualTo(false);
            awaitOutput(attach, "cannot receive a snapshot from member b: " + error);
            assertThat(attach.output()).doesNotContain("MsgSnap");
        }
    }

    @Test
    void shouldEndSessionWhenFrameExceedsLimit() {
        startSidecar(
                0,
                ToNode.newBuilder().setMessage(fromPeer(MessageType.MsgVote, MAX_FRAME_BYTES - 100)),
                ToNode.newBuilder().setMessage(fromPeer(MessageType.MsgApp, MAX_FRAME_BYTES)));

        try (ChildProcess attach = attach(sidecar.url().toString())) {
            assertThat(attach.awaitExit(TIMEOUT)).isOne();
            assertThat(attach.output())
                    .contains("MsgVote", "exceeds the limit of " + MAX_FRAME_BYTES + " bytes")
                    .doesNotContain("MsgApp");
        }
    }

    @Test
    void shouldTryNextAddressWhenFirstRefusesConnection() throws IOException {
        startSidecar(0);
        int port = sidecar.url().getPort();
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.2 sidecar\n127.0.0.1 sidecar\n");

        try (Socket notListening = new Socket()) {
            notListening.bind(new InetSocketAddress("127.0.0.2", port));
            try (ChildProcess attach = attach("http://sidecar:" + port, "-Djdk.net.hosts.file=" + hosts)) {
                awaitOutput(attach, "{\"welcome\":");
            }
        }
    }

    private ChildProcess attach(String url, String... jvmOptions) {
        return Jvm.rafthttp(List.of(jvmOptions), List.of("attach", "--keep-open", "--node=" + url))
                .start(directory.resolve("output"));
    }

    private static void awaitOutput(ChildProcess attach, String text) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(attach.output()).contains(text));
    }

    private static RaftMessage fromPeer(MessageType type, int contextBytes) {
        Message.Builder message =
                Message.newBuilder().setType(type).setContext(ByteString.copyFrom(new byte[contextBytes]));
        return RaftMessage.newBuilder()
                .setMember(0xb)
                .setRaftpb(message.build().toByteString())
                .build();
    }

    /** Starts a sidecar that sends these frames after its welcome, and this much data to a fetch. */
    private void startSidecar(int snapshotBytes, ToNode.Builder... frames) {
        sidecar.start(socket -> {
            InputStream in = socket.getInputStream();
            OutputStream out = socket.getOutputStream();
            if (RawConnection.readThrough(in, "\r\n\r\n").startsWith("GET /v1/status")) {
                out.write(("HTTP/1.1 200 OK\r\nContent-Length: " + STATUS.length() + "\r\n\r\n" + STATUS)
                        .getBytes(UTF_8));
                return;
            }
            out.write("HTTP/1.1 101 Switching Protocols\r\n\r\n".getBytes(UTF_8));
            if (FromNode.parseDelimitedFrom(in).hasHello()) {
                write(out, ToNode.newBuilder().setWelcome(Welcome.newBuilder().setMaxMessageBytes(MAX_MESSAGE_BYTES)));
                write(out, frames);
                while (FromNode.parseDelimitedFrom(in) != null) {
                    write(out, ToNode.newBuilder().setPing(Ping.getDefaultInstance()));
                }
            } else {
                serveFetch(snapshotBytes, in, out);
            }
        });
    }

    private void serveFetch(int bytes, InputStream in, OutputStream out) throws IOException {
        try {
            write(
                    out,
                    ToNode.newBuilder().setChunk(ByteString.copyFrom(new byte[bytes])),
                    ToNode.newBuilder().setEnd(End.getDefaultInstance()));
            FromNode result = FromNode.parseDelimitedFrom(in);
            isSnapshotAccepted.complete(
                    result != null && result.getResult().getError().isEmpty());
        } finally {
            // The node resets the connection if it closes with unread input.
            isSnapshotAccepted.complete(false);
        }
    }

    private static void write(OutputStream out, ToNode.Builder... frames) throws IOException {
        for (ToNode.Builder frame : frames) {
            frame.build().writeDelimitedTo(out);
        }
    }
}
