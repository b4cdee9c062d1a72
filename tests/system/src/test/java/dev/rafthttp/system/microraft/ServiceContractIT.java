package dev.rafthttp.system.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.NodeFailedException;
import dev.rafthttp.testkit.ExpectedErrors;
import io.microraft.RaftNodeStatus;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** What a replicated service does when things go wrong, over real connections and a real store. */
@ParameterizedClass
@EnumSource(ReplicaFixture.Setup.class)
class ServiceContractIT extends ReplicaFixture {
    private static final String STOPS = "is terminating after a fatal failure";

    ServiceContractIT(Setup setup) {
        super(setup);
        // Only the transport's report can replace a leader within a test.
        config = config().setLeaderHeartbeatTimeoutSecs(3600).build();
    }

    @Test
    void shouldServeRequestsAtEveryMemberBeforeAndAfterLeaderDies() {
        startFounders();
        for (int id = 1; id <= 3; id++) {
            assertThat(member(id).replicate().apply("at " + id).join().getResult())
                    .isEqualTo("at " + id);
            assertThat(member(id % 3 + 1).query().apply("size?").join().getResult())
                    .isEqualTo(id);
        }

        stop(1);

        assertThat(member(2).query().apply("size?").join().getResult()).isEqualTo(3);
        member(2).replicate().apply("after").join();
        assertThat(member(3).query().apply("size?").join().getResult()).isEqualTo(4);
        assertThat(failures).isEmpty();
    }

    @Test
    @ExpectedErrors(STOPS)
    void shouldShowWhyReplicaHasStoppedAndContinueOnceCorrected() throws Exception {
        startFounders();
        write("a");
        awaitApplied(3, List.of("a"));
        Member odd = member(3);
        odd.journal().beforeOperation = () -> {
            throw new NoClassDefFoundError("missing on this member");
        };

        write("b");
        write("c");

        eventually()
                .untilAsserted(() -> assertThat(get(3, "/v1/status").body())
                        .contains("critical", "has stopped, because it cannot apply entry", "missing on this member"));
        assertThat(odd.journal().operations).containsExactly("a");
        assertThat(odd.query().apply("size?")).failsWithin(AWAIT_TIMEOUT);
        if (odd.groups() == null) {
            awaitMemberStopped(3);
        } else {
            assertThat(odd.groups().failure(GROUP).orElseThrow())
                    .hasMessageContaining("replica 3 of group 7")
                    .hasCauseInstanceOf(NoClassDefFoundError.class);
            assertThat(failures).isEmpty();
        }
        stop(3);
        start(3);
        awaitApplied(3, List.of("a", "b", "c"));
        eventually().untilAsserted(() -> assertThat(get(3, "/v1/status").body()).doesNotContain("missing on this"));
    }

    @Test
    @ExpectedErrors({STOPS, "got a failure in"})
    void shouldStopWhenSnapshotCannotBeInstalled() {
        config = config().setCommitCountToTakeSnapshot(10).build();
        startFounders();
        stop(3);
        IntStream.range(0, 25).forEach(i -> write("w"));
        onNewJournal = journal -> journal.beforeInstall = () -> {
            throw new IllegalStateException("cannot load it");
        };

        start(3);

        eventually()
                .untilAsserted(() -> assertThat(get(3, "/v1/status").body())
                        .contains("cannot install the snapshot at entry", "cannot load it"));
        assertThat(member(3).node().getStatus()).isEqualTo(RaftNodeStatus.TERMINATED);
    }

    @Test
    @ExpectedErrors(STOPS)
    void shouldNotBeReadyWhenStoreHasFailed() throws IOException {
        startFounders();

        store(1).close();

        awaitMemberStopped(1);
    }

    private void awaitMemberStopped(int id) {
        eventually().until(() -> get(id, "/readyz").statusCode() == 503 && !failures.isEmpty());
        assertThat(failures).singleElement().isInstanceOf(NodeFailedException.class);
    }

    @Test
    @ExpectedErrors("unknown operation")
    void shouldSayWhyFollowerStaysBehindUntilItCanReadEntry() {
        AtomicBoolean isOlder = new AtomicBoolean(true);
        startFounders();
        stop(3);
        codec = new ReplicaContractIT.CheckingCodec(text -> {
            if (isOlder.get() && text.equals("new")) {
                throw new IllegalArgumentException("unknown operation");
            }
        });
        start(3);

        write("new");

        eventually()
                .untilAsserted(() -> assertThat(get(3, "/v1/status").body())
                        .contains("stays behind, because its codec cannot read entry", "unknown operation"));
        isOlder.set(false);
        awaitApplied(3, List.of("new"));
        eventually().untilAsserted(() -> assertThat(get(3, "/v1/status").body()).doesNotContain("stays behind"));
    }
}
