package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.admin.state.ChangesFile;
import dev.rafthttp.admin.state.StateFileException;
import dev.rafthttp.fixture.TestReceiver;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.MemberProxies;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.relay.traffic.Traffic;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class MembershipTest {
    private static final RelayMember MEMBER =
            Relays.member(Relays.A, URI.create("http://127.0.0.1:11380"), URI.create("http://127.0.0.1:21380"));

    private final RelayOptions options = Relays.options(MEMBER);
    private final Traffic traffic = new Traffic(Instruments.of(Optional.empty()));
    private final MemberProxies proxies = new MemberProxies(
            options.topology(),
            traffic,
            new EventLog(),
            new RelayThreads(),
            Duration.ofSeconds(2),
            Relays.SETTINGS,
            new StagingDirectory(new TestReceiver(Path.of("unused"), (snapshot, data) -> RaftCallback.ACCEPTED)),
            Relays.trustingVerifier());

    private final Map<MemberId, String> names = new HashMap<>();
    private final Membership membership =
            new Membership(names, options, options.storage().stateDir(), proxies);

    @AfterEach
    void close() {
        proxies.close();
    }

    /** A membership change holds the lock during DNS lookups, which can block for seconds. */
    @Test
    void shouldNotBlockReadersDuringChange() throws Exception {
        List<RelayMember> all;
        synchronized (membership) {
            all = CompletableFuture.supplyAsync(membership::all).get(20, TimeUnit.SECONDS);
            assertThat(CompletableFuture.supplyAsync(() -> membership.find(Relays.A))
                            .get(20, TimeUnit.SECONDS))
                    .contains(MEMBER);
        }
        assertThat(all).containsExactly(MEMBER);
    }

    @Test
    void shouldNotModifyReturnedListWhenMembersChange() {
        List<RelayMember> before = membership.all();

        membership.remove(Relays.A);

        assertThat(before).containsExactly(MEMBER);
        assertThat(membership.all()).isEmpty();
        assertThat(membership.find(Relays.A)).isEmpty();
    }

    /**
     * A failed update must restore the name, because the name determines which certificate is accepted for the member.
     */
    @Test
    void shouldRestoreMemberNameWhenBindFails() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            URI frontend = URI.create("http://127.0.0.1:" + taken.getLocalPort());
            RelayMember moved = new RelayMember(Relays.A, "other", List.of(frontend), MEMBER.nextHop());

            assertThatThrownBy(() -> membership.put(moved)).isInstanceOf(CannotListenException.class);
        }

        assertThat(membership.find(Relays.A)).contains(MEMBER);
        assertThat(names.get(Relays.A)).isEqualTo(MEMBER.name());
    }

    private ChangesFile<RelayMember> file() {
        return MemberDocument.file(options.storage().stateDir(), options.topology());
    }

    @Test
    void shouldWarnWhenConfiguredMemberIsRecordedAsRemoved() {
        file().write(ChangesFile.Changes.<RelayMember>none().without(Relays.A).without(Relays.B));

        try (LogLines log = LogLines.of(ChangesFile.class)) {
            assertThat(new Membership(names, options, options.storage().stateDir(), proxies).all())
                    .isEmpty();

            assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains("member a is recorded as removed", "members.json", "restored from a backup");
        }
    }

    @Test
    void shouldKeepMembershipWhenWriteFails() throws IOException {
        Path obstacle = Files.createDirectory(options.storage().stateDir().resolve("members.json.new"));
        RelayMember added = Relays.member(Relays.B, Relays.freeUrl(), Relays.freeUrl());

        assertThatThrownBy(() -> membership.remove(Relays.A)).isInstanceOf(StateFileException.class);
        assertThatThrownBy(() -> membership.put(added)).isInstanceOf(StateFileException.class);

        assertThat(membership.all()).containsExactly(MEMBER);
        assertThat(proxies.all()).isEmpty();
        assertThat(proxies.removed()).isEmpty();
        Files.delete(obstacle);
        membership.remove(Relays.C);
        assertThat(file().read()).isEqualTo(ChangesFile.Changes.none().without(Relays.C));
    }

    @Test
    void shouldRollBackFileWhenBindFails() throws IOException {
        membership.remove(Relays.B);
        ChangesFile.Changes<RelayMember> before = file().read();

        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            RelayMember added =
                    Relays.member(Relays.B, URI.create("http://127.0.0.1:" + taken.getLocalPort()), Relays.freeUrl());
            assertThatThrownBy(() -> membership.put(added)).isInstanceOf(CannotListenException.class);
        }

        assertThat(file().read()).isEqualTo(before);
    }

    @Test
    void shouldForgetNewMemberWhenBindFails() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            RelayMember added =
                    Relays.member(Relays.B, URI.create("http://127.0.0.1:" + taken.getLocalPort()), Relays.freeUrl());
            assertThatThrownBy(() -> membership.put(added)).isInstanceOf(CannotListenException.class);
        }

        assertThat(names).containsOnlyKeys(Relays.A);
        assertThat(traffic.isKnown(Relays.B)).isFalse();
    }

    @Test
    void shouldBoundStateOfRemovedMembers() {
        int kept = Membership.MAX_FORMER + Membership.MAX_RETIRED;
        MemberId removedByApi = new MemberId(1000);
        MemberId forgotten = new MemberId(1001);
        MemberId oldestKept = new MemberId(1002);
        traffic.register(Relays.A);

        for (int i = 0; i < kept + 2; i++) {
            MemberId id = new MemberId(1000L + i);
            names.put(id, "member-" + i);
            traffic.register(id);
            traffic.of(id, Relays.A).corrupt();
            membership.removeConfirmed(id, Relays.A);
            if (id.equals(removedByApi)) {
                membership.remove(id);
            }
        }

        assertThat(traffic.directions()).hasSize(Membership.MAX_FORMER);
        assertThat(membership.isRejected(removedByApi)).isTrue();
        assertThat(membership.isRejected(oldestKept)).isTrue();
        assertThat(membership.isRejected(forgotten)).isFalse();
        assertThat(names).containsKey(oldestKept).doesNotContainKey(forgotten);
        assertThat(proxies.removed()).hasSize(kept + 1);
    }
}
