package dev.rafthttp.sidecar;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.google.protobuf.ByteString;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.Loss;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.NodeSocket;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.tls.PeerTls;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a session opens, what it rejects, and how it ends. */
class SessionTest extends SidecarPair {
    private static final Hello HELLO = TestNode.hello(Sidecars.A, Sidecars.CLUSTER);

    /** The time by which sessions expire. */
    private final AtomicLong skippedNanos = new AtomicLong();

    private TestNode startWithClock(SidecarOptions options) throws IOException {
        Sidecar sidecar = new Sidecar(options, Instruments.of(Optional.of(options.member())), skippedNanos::get);
        running.add(sidecar);
        sidecar.start();
        return attach(options);
    }

    private void skip(int seconds) {
        skippedNanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
    }

    private NodeSocket open() throws IOException {
        NodeSocket socket = NodeSocket.open(NodeSocket.Address.of(nodeA));
        running.add(0, socket);
        return socket;
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "https", "unix"})
    void shouldCarryMessagesAndSnapshotsOnlyWithToken(String scheme) throws Exception {
        assumeFalse(OS.WINDOWS.isCurrentOs() && scheme.equals("unix"), "A unix:/PATH address needs a POSIX path");
        URI url = URI.create(
                scheme.equals("unix") ? "unix:" + directory.resolve("a.sock") : scheme + "://" + nodeA.getAuthority());
        Optional<PeerTls> tls = Optional.empty();
        Optional<SSLContext> context = Optional.empty();
        if (scheme.equals("https")) {
            PeerTls files = new TestCa("ca").mutual(directory, "a", "127.0.0.1");
            tls = Optional.of(PeerTls.builder()
                    .certificate(certFile(files), keyFile(files))
                    .build());
            context = Optional.of(TlsMaterial.load(files).newContext());
        }
        TokenFile token = TokenFile.read(Files.writeString(directory.resolve("token"), "secret"));
        SidecarOptions plain = optionsOfA();
        // Start b first, so that it accepts a's first dials.
        b();
        start(new SidecarOptions(
                plain.cluster(),
                plain.transport(),
                new ApiSettings(url, Optional.of(token), tls),
                plain.snapshotDir(),
                plain.snapshotQuota(),
                plain.grace()));
        for (Optional<String> wrong : List.of(Optional.<String>empty(), Optional.of("guess"))) {
            NodeSocket.Address address = new NodeSocket.Address(url, wrong, context);
            assertThatThrownBy(() -> NodeSocket.open(address)).hasMessageContaining("HTTP/1.1 401");
        }

        try (TestNode a = TestNode.attach(new NodeSocket.Address(url, Optional.of("secret"), context), HELLO)) {
            awaitStreams(nodeB);
            for (int bytes : new int[] {0, 100_000, 3 << 20}) {
                a.send(padded(1, bytes));
                assertThat(receiver().nextMessage()).isEqualTo(padded(1, bytes));
                Message back = reply(2).toBuilder()
                        .setContext(padded(2, bytes).getContext())
                        .build();
                receiver().send(back);
                assertThat(a.nextMessage()).isEqualTo(back);
            }
            Message snapshot = Sidecars.snapshot(1 << 20);
            NodeSocket sent = a.sendSnapshot(Envelope.of(snapshot));
            assertThat(receiver().nextSnapshot().message()).isEqualTo(snapshot);
            assertThat(TestNode.result(sent)).isEmpty();
            Message back = snapshot.toBuilder()
                    .setFrom(Sidecars.B.value())
                    .setTo(Sidecars.A.value())
                    .build();
            NodeSocket received = receiver().sendSnapshot(Envelope.of(back));
            assertThat(a.nextSnapshot().message()).isEqualTo(back);
            assertThat(TestNode.result(received)).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'Host: localhost|Upgrade: rafthttp-session|Origin: http://evil.example', 403",
        "'Host: evil.example|Upgrade: rafthttp-session', 403",
        "'Host: localhost|Upgrade: websocket', 426"
    })
    void shouldRejectUpgradeFromBrowser(String headers, int status) throws Exception {
        start(optionsOfA());
        try (RawConnection socket = RawConnection.to(nodeA)) {
            String request = "GET /v1/session HTTP/1.1|Connection: Upgrade|" + headers + "||";
            socket.send(request.replace("|", "\r\n"));

            assertThat(socket.status()).isEqualTo(status);
        }
    }

    @Test
    void shouldAttachWhenHelloFollowsRequestInSameWrite() throws Exception {
        start(optionsOfA());
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        all.writeBytes(("GET /v1/session HTTP/1.1\r\nHost: localhost\r\n"
                        + "Connection: Upgrade\r\nUpgrade: rafthttp-session\r\n\r\n")
                .getBytes(StandardCharsets.US_ASCII));
        FromNode.newBuilder().setHello(HELLO).build().writeDelimitedTo(all);
        try (RawConnection socket = RawConnection.to(nodeA)) {
            socket.send(all.toByteArray());

            await().atMost(AWAIT_TIMEOUT)
                    .until(() -> get(nodeA.resolve("/readyz")).statusCode() == 200);
        }
    }

    @Test
    void shouldDeliverMessagesInOrder() throws Exception {
        connect();

        send(1, 1000);

        for (long index = 1; index <= 1000; index++) {
            assertThat(receiver().nextEnvelope())
                    .isEqualTo(new Envelope(Sidecars.A, Envelope.NO_GROUP, Sidecars.message(index)));
        }
    }

    @ParameterizedTest
    @CsvSource({"11, 51966", "10, 1"})
    void shouldKeepSessionWhenAnotherMemberSaysHello(long member, long cluster) throws Exception {
        a();
        NodeSocket other = open();

        other.write(FromNode.newBuilder()
                .setHello(Hello.newBuilder().setMember(member).setCluster(cluster))
                .build());

        Goodbye goodbye = other.read().getGoodbye();
        assertThat(goodbye.getReason()).isEqualTo(Goodbye.Reason.REASON_WRONG_MEMBER);
        assertThat(goodbye.getDetail()).contains("member a of cluster cafe");
        sync(sender());
    }

    @Test
    void shouldEndSessionWhenAnotherOpens() throws Exception {
        a();

        TestNode second = attach(optionsOfA());

        assertThat(sender().goodbye().getReason()).isEqualTo(Goodbye.Reason.REASON_REPLACED);
        sender().close();
        sync(second);
        assertThat(get(nodeA.resolve("/readyz")).statusCode()).isEqualTo(200);
    }

    @Test
    void shouldReportEachInvalidMessageAndContinue() throws Exception {
        int limit = 64 << 10;
        b();
        a(Sidecars.with(optionsOfA(), builder -> builder.maxMessageBytes(limit)));
        awaitStreams();
        Message valid = Sidecars.message(1);
        assertThat(sender().welcome().getMaxMessageBytes()).isEqualTo(limit);

        assertLoss(frame(padded(1, limit + 100)), DropReason.TOO_LARGE, Integer.toString(limit));
        assertLoss(frame(padded(1, 2 << 20)), DropReason.TOO_LARGE, "limit of " + limit + " bytes");
        assertLoss(frame(padded(1, 2 << 20)).setGroup(7), DropReason.TOO_LARGE, "frame of 20971");
        assertLoss(frame(valid).clearRaftpb(), DropReason.EMPTY, "empty");
        assertLoss(frame(valid).setRaftpb(ByteString.fromHex("ff")), DropReason.MALFORMED, "1 bytes");
        assertLoss(frame(valid.toBuilder().setFrom(0x1f).build()), DropReason.FROM_MISMATCH, "1f (decimal 31)");
        assertLoss(frame(valid).setMember(5), DropReason.TO_MISMATCH, "member 5");
        assertLoss(frame(valid).setGroup(7).setMember(5), DropReason.UNKNOWN_PEER, "unknown peer 5");
        assertLoss(frame(valid).setGroup(7).clearMember(), DropReason.UNKNOWN_PEER, "no recipient");
        assertLoss(frame(valid).setGroup(7).setMember(valid.getFrom()), DropReason.UNKNOWN_PEER, "is the local member");
        assertLoss(frame(Sidecars.snapshot(1)), DropReason.WRONG_LANE, "connection of its own");
        send(2, 2);

        assertThat(receiver().nextMessage()).isEqualTo(Sidecars.message(2));
        sync(sender());
        assertThat(sender().unread(ToNode.FrameCase.LOSS)).isEmpty();
    }

    private static RaftMessage.Builder frame(Message message) {
        return TestNode.frame(Envelope.of(message)).toBuilder();
    }

    private void assertLoss(RaftMessage.Builder message, DropReason reason, String detail) throws IOException {
        sender().socket().write(FromNode.newBuilder().setMessage(message).build());

        Loss loss = sender().next(ToNode.FrameCase.LOSS).getLoss();
        assertThat(loss.getReason()).isEqualTo(reason.label());
        assertThat(loss.getMember()).isEqualTo(message.getMember());
        assertThat(loss.getGroupsList()).isEqualTo(message.getGroup() == 0 ? List.of() : List.of(message.getGroup()));
        assertThat(loss.getDetail()).contains(detail);
    }

    @Test
    void shouldReportOutageWhenEarlierMessageWasOversized() throws Exception {
        Sidecar b = b(Sidecars.with(optionsOfB(), builder -> builder.maxMessageBytes(64 << 10)));
        a();
        awaitStreams();
        sendUntilReceived(1);
        send(padded(2, 128 << 10));
        assertThat(sender().nextLoss(DropReason.TOO_LARGE).getDetail()).contains("65536");
        // The drop is reported again as the peer's loss. The lane does that before it writes the next message, and the
        // session may write one membership result ahead of it.
        sendUntilReceived(1);
        sync(sender());
        sync(sender());
        sender().unread(ToNode.FrameCase.LOSS).clear();

        receiver().close();
        b.close();
        await().atMost(AWAIT_TIMEOUT).until(() -> !firstPeerOf(nodeA).has("activeSince"));
        send(3, 3);

        assertThat(sender().next(ToNode.FrameCase.LOSS).getLoss().getReason())
                .isIn("unreachable", "stream_lost", "queue_full");
    }

    @Test
    void shouldSendLeaderTransferOnBehalfOfTransferee() throws Exception {
        connect();
        Message transfer = Sidecars.message(0).toBuilder()
                .setType(MessageType.MsgTransferLeader)
                .setFrom(Sidecars.B.value())
                .build();

        send(transfer);

        assertThat(receiver().nextMessage()).isEqualTo(transfer);
    }

    @Test
    void shouldIgnoreUnknownFrames() throws Exception {
        a();

        sender().socket().write(HexFormat.of().parseHex("00" + "04fa01012a"));

        sync(sender());
    }

    @ParameterizedTest
    @CsvSource({
        "ffffffffff01, invalid frame length",
        "02ffff, frame of 2 bytes is not a valid FromNode",
        "020a00, unexpected frame hello",
        "033a0100, unexpected frame chunk"
    })
    void shouldEndSessionWithReasonWhenFrameIsInvalid(String hex, String detail) throws Exception {
        a();

        sender().socket().write(HexFormat.of().parseHex(hex));

        Goodbye goodbye = sender().goodbye();
        assertThat(goodbye.getReason()).isEqualTo(Goodbye.Reason.REASON_PROTOCOL_ERROR);
        assertThat(goodbye.getDetail()).contains(detail);
        sync(attach(optionsOfA()));
    }

    @Test
    void shouldNameExpectedFramesWhenFirstFrameIsUnknown() throws Exception {
        a();
        NodeSocket other = open();

        other.write(HexFormat.of().parseHex("04fa01012a"));

        assertThat(other.read().getGoodbye().getDetail())
                .contains("unexpected frame of an unknown kind: expected hello");
    }

    @Test
    void shouldKeepSessionWhenOtherConnectionsSendGarbage() throws Exception {
        a();
        Random random = new Random(20261125);
        for (int i = 0; i < 50; i++) {
            byte[] garbage = new byte[128 + random.nextInt(5_000)];
            random.nextBytes(garbage);
            garbage[0] &= 0x7f;
            NodeSocket other = open();

            other.write(garbage);

            assertThat(other.read().getGoodbye().getReason()).isEqualTo(Goodbye.Reason.REASON_PROTOCOL_ERROR);
        }
        sync(sender());
    }

    @Test
    void shouldLogOnePlainLineWhenNodeIsKilledWithinFrame() throws Exception {
        a();
        try (LogLines log = LogLines.named("dev.rafthttp.sidecar");
                LogLines jetty = LogLines.named("org.eclipse.jetty")) {
            sender().silence();
            sender().socket().write(new byte[] {100, 34});

            sender().close();

            await().atMost(AWAIT_TIMEOUT).until(() -> !log.texts().isEmpty());
            assertThat(get(nodeA.resolve("/readyz")).statusCode()).isEqualTo(503);
            assertThat(log.texts()).containsExactly("node detached: connection closed");
            assertThat(log.warnings()).isEmpty();
            assertThat(jetty.warnings()).isEmpty();
        }
    }

    @Test
    void shouldNotSendStaleMessageWhenSidecarResumes() throws Exception {
        b();
        TestNode a = startWithClock(optionsOfA());
        awaitStreams();

        skip(5);
        a.send(Sidecars.message(1));

        assertThat(a.goodbye().getReason()).isEqualTo(Goodbye.Reason.REASON_TIMEOUT);
        attach(optionsOfA()).send(Sidecars.message(2));
        assertThat(receiver().nextMessage()).isEqualTo(Sidecars.message(2));
    }

    @Test
    void shouldNotDeliverStaleMessageWhenSidecarResumes() throws Exception {
        TestNode b = startWithClock(optionsOfB());
        a();
        awaitStreams();

        b.silence();
        skip(5);
        send(1, 1);

        assertThat(b.goodbye().getReason()).isEqualTo(Goodbye.Reason.REASON_TIMEOUT);
        assertThat(b.unread(ToNode.FrameCase.MESSAGE)).isEmpty();
    }

    @Test
    void shouldApplyBackpressureWithoutLossWhenNodeIsSlow() throws Exception {
        TestNode b = startWithClock(optionsOfB());
        a();
        awaitStreams();
        awaitStreams(nodeB);
        long sent = 0;
        while (nodeStatus(nodeB).get("backpressured").getAsInt() == 0) {
            send(padded(++sent, 1 << 20));
        }

        for (int second = 0; second < 10; second++) {
            skip(1);
            b.send(reply(second));
            assertThat(sender().nextMessage()).isEqualTo(reply(second));
        }

        for (long index = 1; index <= sent; index++) {
            assertThat(b.nextMessage().getIndex()).isEqualTo(index);
        }
        assertThat(sender().unread(ToNode.FrameCase.LOSS)).isEmpty();
    }

    @Test
    void shouldReportFullQueueWhenRecipientStaysSlow() throws Exception {
        connect();

        while (!firstPeerOf(nodeA).toString().contains("queue_full")) {
            sendLarge(2_000);
        }

        assertThat(sender().nextLoss(DropReason.QUEUE_FULL).getDetail()).contains("entries in flight");
        assertThat(nodeStatus(nodeB).get("attached").getAsBoolean()).isTrue();
    }
}
