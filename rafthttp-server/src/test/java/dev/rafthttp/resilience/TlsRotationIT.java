package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.RotatingFiles;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestCa.Issued;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.fixture.MessageLoad;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests changes to the TLS files while streams are open. */
@Tag("network")
class TlsRotationIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Long enough to keep streams open on a busy machine. */
    private static final Duration STREAM_TIMEOUT = Duration.ofSeconds(30);

    /** A short stream renewal period, so that tests can rotate certificates often. */
    private static final Duration RENEWAL = Duration.ofMillis(400);

    private final LogLines closed = LogLines.named("dev.rafthttp.internal.jetty.TrustSweep");
    private final LogLines reloads = LogLines.named("dev.rafthttp.internal.tls.TlsReloader");
    private final LogLines streams = LogLines.named("dev.rafthttp.internal.peer.dial.StreamDialer");
    private final LogLines rejections = LogLines.named("dev.rafthttp.internal.server");
    private final LogLines handshakes = LogLines.named("dev.rafthttp.internal.http");
    private final MessageLoad load = new MessageLoad();
    private final TestCa ca = new TestCa("ca");
    private final List<TestMember> members = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void close() {
        load.close();
        members.forEach(TestMember::close);
        List.of(closed, reloads, streams, rejections, handshakes).forEach(LogLines::close);
    }

    private TestMember member(long id, PeerTls tls) {
        TestMember member = new TestMember(
                id,
                (lane, message) -> {},
                config -> config.tls(tls).streamTimeout(STREAM_TIMEOUT).unreachableTimeout(STREAM_TIMEOUT));
        members.add(member);
        return member;
    }

    /** Starts a member with a short stream renewal period. */
    private TestMember rotating(long id, RotatingFiles files, Dialect dialect) {
        TestMember member = new TestMember(
                id,
                load::process,
                config -> config.tls(files.files().toBuilder().renewal(RENEWAL).build())
                        .peerDialect(dialect)
                        // Raise the limits, because idle connections with old certificates linger for several seconds.
                        .accessLimits(new AccessLimits(4096, 2000, Duration.ofSeconds(30), 0))
                        .streamTimeout(STREAM_TIMEOUT)
                        .unreachableTimeout(STREAM_TIMEOUT));
        members.add(member);
        return member;
    }

    private static boolean areDetached(TestMember from, TestMember to) {
        return !from.isAttached(to.id(), Lane.MSGAPP) && !from.isAttached(to.id(), Lane.MESSAGE);
    }

    private static void connect(TestMember one, TestMember two) {
        one.connect(two);
        await().atMost(TIMEOUT).until(() -> one.statusOf(two.id()).activeSince().isPresent());
    }

    private static void replace(Path file, String content) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".next");
        Files.writeString(next, content);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    }

    @Test
    void shouldCloseOnlyConnectionsWithRevokedCertificate() throws Exception {
        Path list = directory.resolve("revoked.pem");
        Files.writeString(list, TestCa.pem(ca.revoke()));
        PeerTls stolen = ca.mutual(directory, "three", "127.0.0.1");
        TestMember one = member(
                1,
                ca.mutual(directory, "one", "127.0.0.1").toBuilder().crl(list).build());
        TestMember two = member(2, ca.mutual(directory, "two", "127.0.0.1"));
        TestMember three = member(3, stolen);
        connect(one, two);
        connect(one, three);
        Instant since = one.statusOf(two.id()).activeSince().orElseThrow();

        replace(list, TestCa.pem(ca.revoke(TlsMaterial.load(stolen).certificate())));

        await().atMost(TIMEOUT).until(() -> areDetached(one, three) && areDetached(three, one));
        assertThat(closed.warnings())
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line)
                        .contains("because the peer certificate is no longer trusted: certificate for \"CN=three\"")
                        .contains(" was revoked at "));
        assertThat(one.hasStreamsTo(two) && two.hasStreamsTo(one)).isTrue();
        assertThat(one.statusOf(two.id()).activeSince()).contains(since);
    }

    private static void awaitLine(LogLines log, String... parts) {
        await().pollInterval(Duration.ofMillis(5))
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(log.texts())
                        .anySatisfy(line -> assertThat(line).contains(parts)));
    }

    private interface Change {
        void apply() throws IOException;
    }

    /** Changes a member's TLS files and waits for the reload. */
    private void change(Change change) throws IOException {
        long before = reloadCount();
        change.apply();
        await().pollInterval(Duration.ofMillis(5)).atMost(TIMEOUT).until(() -> reloadCount() > before);
    }

    private long reloadCount() {
        return reloads.texts().stream()
                .filter(line -> line.startsWith("reloaded "))
                .count();
    }

    /** Waits until all streams between the members use the given new certificates. */
    private void awaitStreamsWith(String one, String two) {
        for (StreamType type : StreamType.values()) {
            awaitLine(
                    streams,
                    type.label() + " stream with peer 2 using",
                    "certificate " + one + " ",
                    "peer certificate " + two + " ");
            awaitLine(
                    streams,
                    type.label() + " stream with peer 1 using",
                    "certificate " + two + " ",
                    "peer certificate " + one + " ");
        }
    }

    private void finishLoad() throws InterruptedException {
        load.stop();
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(load.inFlight()).as("%s", load).isZero());
        load.assertIntactAndInOrder();
        load.assertOnStreams();
    }

    private static void assertNothingLost(TestMember from, TestMember to) {
        assertThat(from.statusOf(to.id()).lanes()).allSatisfy((lane, status) -> {
            assertThat(status.dropped()).as("dropped on the %s lane", lane).isEmpty();
            assertThat(status.inDoubt()).as("in doubt on the %s lane", lane).isZero();
        });
        assertThat(to.statusOf(from.id()).inboundDropped()).isEmpty();
        assertThat(from.unreachableAtNanos).isEmpty();
        assertThat(to.downAtNanos).isEmpty();
    }

    /** Rotates certificates 100 times and the CA 10 times, with both CAs trusted during each transition. */
    @Test
    void shouldNotLoseMessagesWhenCertificatesRotateUnderLoad() throws Exception {
        RotatingFiles first = new RotatingFiles(directory, "one", ca);
        RotatingFiles second = new RotatingFiles(directory, "two", ca);
        TestMember one = rotating(1, first, Dialect.PUSH);
        TestMember two = rotating(2, second, Dialect.PUSH);
        connect(one, two);
        Instant since = one.statusOf(two.id()).activeSince().orElseThrow();
        load.sendSteadily(one, two);
        load.sendSteadily(two, one);

        for (int i = 0; i < 50; i++) {
            change(first::rotateLeaf);
            change(second::rotateLeaf);
        }
        TestCa old = ca;
        for (int i = 1; i <= 10; i++) {
            TestCa before = old;
            TestCa next = new TestCa("ca-" + i);
            change(() -> first.trust(before, next));
            change(() -> second.trust(before, next));
            awaitStreamsWith(first.rotateLeaf(next), second.rotateLeaf(next));
            change(() -> first.trust(next));
            change(() -> second.trust(next));
            old = next;
        }

        finishLoad();
        System.out.printf("%d messages during 100 rotations of certificates and 10 of the CA%n", load.sent());
        assertThat(load.missing()).isZero();
        assertNothingLost(one, two);
        assertNothingLost(two, one);
        assertThat(one.statusOf(two.id()).activeSince()).contains(since);
        assertThat(rejections.warnings()).isEmpty();
        assertThat(handshakes.warnings()).isEmpty();
        assertThat(streams.warnings()).isEmpty();
    }

    /**
     * Messages can be lost in etcd's dialect, because the writer closes the old stream as soon as the reader redials,
     * even in the middle of a message.
     */
    @Test
    void shouldCountLostMessagesDuringRotationInEtcdDialect() throws Exception {
        RotatingFiles first = new RotatingFiles(directory, "one", ca);
        RotatingFiles second = new RotatingFiles(directory, "two", ca);
        TestMember one = rotating(1, first, Dialect.ETCD);
        TestMember two = rotating(2, second, Dialect.ETCD);
        connect(one, two);
        load.sendSteadily(one, two);
        load.sendSteadily(two, one);

        for (int i = 0; i < 5; i++) {
            awaitStreamsWith(first.rotateLeaf(), second.rotateLeaf());
        }

        finishLoad();
        long inDoubt = Stream.of(one.statusOf(two.id()), two.statusOf(one.id()))
                .flatMap(peer -> peer.lanes().values().stream())
                .mapToLong(PeerStatus.LaneStatus::inDoubt)
                .sum();
        assertThat(load.missing()).isLessThanOrEqualTo(inDoubt);
        assertThat(rejections.warnings()).isEmpty();
        assertThat(handshakes.warnings()).isEmpty();
        assertThat(streams.warnings()).isEmpty();
    }

    private Issued wrong(String kind) {
        return switch (kind) {
            case "expired" -> ca.issueExpired("two-wrong", "127.0.0.1");
            case "foreign" -> new TestCa("foreign").issue("two-wrong", "127.0.0.1");
            default -> ca.issue("two-wrong", "127.0.0.3");
        };
    }

    @ParameterizedTest
    @CsvSource({
        "expired, client certificate has expired",
        "foreign, was issued by CA \"CN=foreign\"",
        "of another member, 412 \"certificate belongs to another member"
    })
    void shouldKeepStreamsWhenNewCertificateIsRejected(String kind, String reason) throws Exception {
        RotatingFiles first = new RotatingFiles(directory, "one", ca);
        RotatingFiles second = new RotatingFiles(directory, "two", ca);
        TestMember one = rotating(1, first, Dialect.PUSH);
        TestMember two = rotating(2, second, Dialect.PUSH);
        connect(one, two);
        Instant since = one.statusOf(two.id()).activeSince().orElseThrow();

        second.use(wrong(kind));

        awaitLine(reason.startsWith("412") ? rejections : handshakes, reason);
        awaitLine(streams, "stream with peer 1: peer 1 ", " at " + one.url());
        assertThat(one.hasStreamsTo(two) && two.hasStreamsTo(one)).isTrue();
        assertThat(one.statusOf(two.id()).activeSince()).contains(since);

        second.rotateLeaf();

        awaitLine(streams, "stream with peer 1 using", "certificate CN=two-3 ");
    }
}
