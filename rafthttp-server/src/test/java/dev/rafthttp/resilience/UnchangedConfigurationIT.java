package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.fixture.RotatingFiles;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that polls and repeated calls close nothing while the TLS files, URLs and membership stay the same. */
class UnchangedConfigurationIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Makes the members poll their TLS files every 50 ms. */
    private static final Duration RENEWAL = Duration.ofMillis(400);

    private static final Duration MANY_POLLS = Duration.ofSeconds(1);

    private final TestCa ca = new TestCa("ca");
    private final List<TestMember> members = new ArrayList<>();
    private final List<RotatingFiles> files = new ArrayList<>();
    private final Queue<String> interruptions = new ConcurrentLinkedQueue<>();

    @TempDir
    private Path directory;

    private final class InterruptionRecorder implements TransportListener, PeerListener {
        @Override
        public PeerListener forPeer(MemberId peer) {
            return this;
        }

        @Override
        public void onEvent(PeerEvent event) {
            if (event instanceof PeerEvent.StreamClosed stream) {
                interruptions.add(stream.direction() + " " + stream.type() + " stream closed: " + stream.cause());
            } else if (event instanceof PeerEvent.SnapshotRetried retry) {
                interruptions.add(retry.direction() + " snapshot retried: " + retry.reason());
            }
        }
    }

    @AfterEach
    void close() {
        members.forEach(TestMember::close);
    }

    private TestMember member(long id, boolean hasTls, Dialect dialect) throws IOException {
        RotatingFiles own = new RotatingFiles(directory, "member-" + id, ca);
        FileSnapshotStore store = new FileSnapshotStore(Files.createDirectory(directory.resolve("snapshots-" + id)));
        TestMember member = new TestMember(
                id,
                (lane, message) -> {},
                config -> (hasTls
                                ? config.tls(
                                        own.files().toBuilder().renewal(RENEWAL).build())
                                : config)
                        .peerDialect(dialect)
                        .snapshotReceiver(store)
                        .listener(new InterruptionRecorder())
                        .streamTimeout(TIMEOUT)
                        .unreachableTimeout(TIMEOUT));
        files.add(own);
        members.add(member);
        return member;
    }

    private static URI closedPort(TestMember member, int port) {
        return URI.create(member.url().getScheme() + "://127.0.0.1:" + port);
    }

    private void awaitStreams(TestMember from, TestMember to) {
        await().atMost(TIMEOUT)
                .until(() -> from.isAttached(to.id(), Lane.MSGAPP) && from.isAttached(to.id(), Lane.MESSAGE));
        interruptions.clear();
    }

    private void assertUninterruptedWhileRepeating(Runnable call) throws IOException {
        for (RotatingFiles each : files) {
            // Rewrites all files with the same contents.
            each.trust(ca);
        }
        await().during(MANY_POLLS).atMost(TIMEOUT).until(() -> {
            call.run();
            return true;
        });
        assertThat(interruptions).isEmpty();
    }

    private static void repeatMembership(TestMember member, MemberId peer, List<URI> urls) {
        member.transport().addPeer(peer, urls);
        member.transport().addRemote(peer, urls);
        member.transport().updatePeer(peer, urls);
        member.transport().setPeers(Map.of(peer, urls));
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepStreamsToConfiguredUrl(Dialect dialect) throws IOException {
        TestMember one = member(1, true, dialect);
        TestMember two = member(2, true, dialect);
        one.addPeer(two, two.url());
        two.addPeer(one, one.url());
        awaitStreams(one, two);
        awaitStreams(two, one);

        assertUninterruptedWhileRepeating(() -> repeatMembership(one, two.id(), List.of(two.url())));
    }

    @Test
    void shouldKeepStreamsFromRemote() throws IOException {
        TestMember one = member(1, true, Dialect.PUSH);
        TestMember two = member(2, true, Dialect.PUSH);
        two.addPeer(one, one.url());
        awaitStreams(two, one);

        assertUninterruptedWhileRepeating(() -> {
            one.transport().setPeers(Map.of());
            one.transport().updatePeer(two.id(), List.of(two.url()));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepStreamsAndSnapshotToAdvertisedUrlUntilUrlsChange(boolean hasTls) throws IOException {
        TestMember one = member(1, hasTls, Dialect.PUSH);
        TestMember two = member(2, hasTls, Dialect.PUSH);
        List<URI> outdated = List.of(closedPort(two, 1), closedPort(two, 2));
        one.transport().addPeer(two.id(), outdated);
        two.addPeer(one, one.url());
        awaitStreams(two, one);
        awaitStreams(one, two);
        one.transport().setSnapshotRate(64 << 10);
        CompletionStage<Void> snapshot = one.transport()
                .sendSnapshot(
                        Envelope.of(TestMember.message(MessageType.MsgSnap, 1, 2, 1)),
                        SnapshotSource.of(ByteString.copyFrom(new byte[4 << 20])));

        assertUninterruptedWhileRepeating(() -> {
            repeatMembership(one, two.id(), outdated);
            repeatMembership(one, two.id(), List.of(outdated.get(1), outdated.get(0)));
        });
        one.transport().setSnapshotRate(1 << 30);
        assertThat(snapshot).succeedsWithin(TIMEOUT);

        one.transport().updatePeer(two.id(), List.of(closedPort(two, 3)));
        await().atMost(TIMEOUT).until(() -> !interruptions.isEmpty());
    }
}
