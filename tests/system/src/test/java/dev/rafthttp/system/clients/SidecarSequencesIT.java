package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.MembershipSequence;
import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs seeded membership change sequences against examples/etcd-raft with default sidecar options. */
@Tag("nodes")
class SidecarSequencesIT {
    @TempDir
    private static Path programs;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @BeforeAll
    static void build() throws Exception {
        Toolchains.go("examples/etcd-raft", "build", "-o", program().toString(), ".")
                .check();
    }

    private static Path program() {
        return programs.toAbsolutePath().resolve("etcd-raft");
    }

    @ParameterizedTest
    @MethodSource("dev.rafthttp.testkit.MembershipSequence#seeds")
    void shouldConvergeWhenMembersChangeAndRestart(long seed) {
        try (Store store = new Store()) {
            store.bootstrap();
            new MembershipSequence(seed).run(store);
        }
    }

    @Test
    void shouldCatchUpWhenMemberMissedLeaderUrlChange() {
        try (Store store = new Store()) {
            store.bootstrap();
            store.stop(3);
            store.move(2, 4);
            store.transferLeadership(2);
            store.awaitConvergence();

            store.start(3);

            store.awaitConvergence();
        }
    }

    private final class Store implements MembershipSequence.Cluster, AutoCloseable {
        private final Map<Integer, RaftMember> members = new TreeMap<>();
        private final Map<Integer, URI> addresses = new HashMap<>();

        /**
         * The original {@code --members} value of each member. It is reused on restart, so that a restarted member does
         * not know about changes made while it was down.
         */
        private final Map<Integer, String> initialMembers = new HashMap<>();

        private final Set<Integer> running = new TreeSet<>();
        private final Set<String> written = new HashSet<>();

        void bootstrap() {
            for (int member = 1; member <= MembershipSequence.INITIAL_MEMBERS; member++) {
                create(member, member);
            }
            members.keySet().forEach(this::start);
            awaitConvergence();
        }

        /**
         * Starts the new member before adding it, because the enlarged cluster may need the new member to reach a
         * quorum.
         */
        @Override
        public void add(int member, int address) {
            create(member, address);
            start(member);
            announce(member);
        }

        @Override
        public void remove(int member) {
            other(member)
                    .requestUntilOk("DELETE", "/members/" + members.get(member).id(), "");
            stop(member);
            members.remove(member);
        }

        @Override
        public void move(int member, int address) {
            members.get(member).moveTo(url(address));
            announce(member);
            if (running.contains(member)) {
                stop(member);
                start(member);
            }
        }

        @Override
        public void transferLeadership(int member) {
            RaftMember next = members.get(member);
            await("leadership of " + next).atMost(RaftMember.TIMEOUT).until(() -> {
                next.requestUntilOk("PUT", "/leader/" + next.id(), "");
                return next.leader().equals(next.id());
            });
        }

        @Override
        public void stop(int member) {
            members.get(member).close();
            running.remove(member);
        }

        @Override
        public void start(int member) {
            String all = initialMembers.computeIfAbsent(
                    member,
                    unused -> members.values().stream()
                            .map(each -> each.id() + "=" + each.peers())
                            .collect(Collectors.joining(",")));
            members.get(member).startSidecar();
            try {
                members.get(member)
                        .startNode(program(), all, "--join=" + (member > MembershipSequence.INITIAL_MEMBERS));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            running.add(member);
        }

        @Override
        public void restartTransport(int member) {
            members.get(member).killSidecar();
            members.get(member).startSidecar();
        }

        /**
         * Writes a key and reads it from every member. Reads go through the Raft log, so a member responds only after
         * it has caught up.
         */
        @Override
        public void awaitConvergence() {
            String key = "key-" + written.size();
            members.get(running.iterator().next()).requestUntilOk("PUT", "/kv/" + key, "value");
            written.add(key);
            for (int member : running) {
                String keys = members.get(member).requestUntilOk("GET", "/kv/", "");
                assertThat(JsonParser.parseString(keys).getAsJsonObject().keySet())
                        .isEqualTo(written);
                assertThat(members.get(member).status().get("members").getAsInt())
                        .isEqualTo(members.size());
            }
        }

        private void create(int member, int address) {
            try {
                members.put(member, new RaftMember(Integer.toHexString(member), directory));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            members.get(member).moveTo(url(address));
        }

        /** Commits a membership change that sets the member's URL. The change adds the member if it is new. */
        private void announce(int member) {
            RaftMember announced = members.get(member);
            other(member)
                    .requestUntilOk(
                            "PUT",
                            "/members/" + announced.id(),
                            announced.peers().toString());
        }

        private RaftMember other(int member) {
            return members.get(
                    running.stream().filter(each -> each != member).findFirst().orElseThrow());
        }

        private URI url(int address) {
            return addresses.computeIfAbsent(address, unused -> FreeUrls.next());
        }

        @Override
        public void close() {
            members.values().forEach(RaftMember::close);
        }
    }
}
