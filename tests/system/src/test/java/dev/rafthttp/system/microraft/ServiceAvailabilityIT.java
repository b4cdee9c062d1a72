package dev.rafthttp.system.microraft;

import static io.microraft.MembershipChangeMode.ADD_LEARNER;
import static io.microraft.MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.fixture.Leaders;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.TcpProxy;
import io.microraft.exception.CannotReplicateException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A service stays up through operator errors, partial failures and restarts, over real connections. */
@Tag("service")
@ParameterizedClass
@EnumSource(ReplicaFixture.Setup.class)
class ServiceAvailabilityIT extends ReplicaFixture {
    private static final String STOPS = "is terminating after a fatal failure";

    ServiceAvailabilityIT(Setup setup) {
        super(setup);
        // No timer of MicroRaft's can replace a leader within a test.
        config = config().setLeaderHeartbeatTimeoutSecs(3600).build();
    }

    private void awaitInStatus(int id, String... texts) {
        eventually()
                .untilAsserted(() -> assertThat(get(id, "/v1/status").body()).contains(texts));
    }

    @Test
    void shouldNameMissingFounderUntilItStarts() {
        start(1);
        start(2);
        awaitInStatus(1, "waits for the founders [3]");

        start(3);

        write("w");
        eventually()
                .untilAsserted(() -> assertThat(get(1, "/v1/status").body()).doesNotContain("waits for the founders"));
    }

    @Test
    void shouldNeitherFoundSecondClusterNorPromoteWhenNewMembersCountThemselvesAsFounders() {
        founders = List.of(1);
        start(1);
        write("a");
        founders = List.of(1, 2, 3);
        start(2);
        start(3);
        onOtherHostsOfGroups(2, groups -> groups.addPeer(endpoint(2)));

        change(2, ADD_LEARNER);

        awaitInStatus(2, "takes no entries from leader 1");
        assertThat(Leaders.change(member(1).node(), endpoint(2), ADD_OR_PROMOTE_TO_FOLLOWER))
                .failsWithin(AWAIT_TIMEOUT)
                .withThrowableThat()
                .withMessageContaining("[2] did not respond");
        write("b");
        for (int id : List.of(2, 3)) {
            assertThat(member(id).node().getTerm().getTerm()).isZero();
            assertThat(member(id).journal().operations).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReplaceLeaderThatCannotBeDialed(boolean isSilent) {
        TcpProxy inbound = proxyFor(1);
        startFounders();

        if (isSilent) {
            inbound.silent(true);
        } else {
            inbound.close();
        }

        eventually().until(() -> isLeader(2) || isLeader(3));
        member(2).replicate().apply("w").join();
        assertThat(member(3).query().apply("size?").join().getResult()).isEqualTo(1);
    }

    @Test
    @ExpectedErrors(STOPS)
    void shouldReplaceAndShowLeaderWhoseReplicaHasStopped() {
        startFounders();
        member(1).journal().beforeOperation = () -> {
            throw new IllegalStateException("a bug");
        };

        assertThat(member(1).replicate().apply("a")).failsWithin(AWAIT_TIMEOUT);

        int next = leader();
        awaitInStatus(1, "a bug");
        awaitInStatus(
                next, member(1).groups() == null ? "\"kind\": \"unreachable\"" : "no response from the replicas [1]");
        assertThat(member(5 - next).replicate().apply("b")).succeedsWithin(AWAIT_TIMEOUT);
    }

    @Test
    void shouldFailNoRequestAtOtherMembersWhenLeaderRestarts() {
        startFounders();
        for (int round = 0; round < 6; round++) {
            int leader = leader();
            List<Member> others = List.of(member(leader % 3 + 1), member((leader + 1) % 3 + 1));
            AtomicBoolean isLoaded = new AtomicBoolean(true);
            AtomicInteger done = new AtomicInteger();
            List<CompletableFuture<?>> clients = new ArrayList<>();
            for (int client = 0; client < 8; client++) {
                Member member = others.get(client % 2);
                clients.add(CompletableFuture.runAsync(
                        () -> {
                            while (isLoaded.get()) {
                                (done.incrementAndGet() % 4 == 0 ? member.query() : member.replicate())
                                        .apply("")
                                        .join();
                            }
                        },
                        task -> new Thread(task).start()));
            }
            eventually().until(() -> done.get() > 100);

            member(leader).transfer().get().join();
            stop(leader);

            int goal = done.get() + 100;
            eventually().until(() -> done.get() > goal);
            isLoaded.set(false);
            assertThat(clients).allSatisfy(client -> assertThat(client).succeedsWithin(AWAIT_TIMEOUT));
            eventually().until(start(leader).caughtUp()::getAsBoolean);
        }
    }

    @Test
    void shouldCloseWithoutQuorumAndLeaveNoCallOpenWhileClientsKeepCalling() {
        startFounders();
        stop(2);
        stop(3);
        Member closing = member(1);
        AtomicBoolean isClosed = new AtomicBoolean();
        AtomicInteger open = new AtomicInteger();
        CompletableFuture<?> client = CompletableFuture.runAsync(() -> {
            while (!isClosed.get()) {
                open.incrementAndGet();
                var unused = closing.replicate().apply("w").whenComplete((result, failure) -> open.decrementAndGet());
                var alsoUnused = closing.node().replicate("w");
            }
        });
        eventually().until(() -> open.get() > 1000);

        try (LogLines log = LogLines.named("dev.rafthttp.microraft.MemberThreads")) {
            stop(1);
            isClosed.set(true);
            client.join();

            assertThat(log.texts()).isEmpty();
        }
        assertThat(open).hasValue(0);
        assertThat(closing.query().apply("size?"))
                .failsWithin(AWAIT_TIMEOUT)
                .withThrowableThat()
                .withCauseInstanceOf(CannotReplicateException.class);
    }
}
