package dev.rafthttp.internal.peer.receive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Incarnation;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DuplicateMemberDetectorTest {
    private static final StreamOrigin ETCD = new StreamOrigin("10.0.0.1", 1000, "http://10.0.0.1:2380", null);
    private static final StreamOrigin OTHER_ETCD = new StreamOrigin("10.0.0.2", 2000, "http://10.0.0.2:2380", null);
    private static final StreamOrigin FIRST = instance("first");
    private static final StreamOrigin SECOND = instance("second");

    private final Map<StreamType, StreamOrigin> open = new EnumMap<>(StreamType.class);
    private final Set<StreamOrigin> alive = new HashSet<>();
    private final DuplicateMemberDetector detector =
            new DuplicateMemberDetector(open::containsKey, () -> alive.contains(open.get(StreamType.MESSAGE)));

    private static StreamOrigin instance(String id) {
        return new StreamOrigin("10.0.0.1", 1, "http://10.0.0.1:2380", new Incarnation(id, 0));
    }

    private Optional<StreamOrigin> dial(StreamType type, StreamOrigin origin) {
        Optional<StreamOrigin> winner = detector.claimStream(type, origin);
        if (winner.isEmpty()) {
            open.put(type, origin);
        }
        return winner;
    }

    private void assertAccepted(StreamOrigin origin) {
        for (StreamType type : StreamType.values()) {
            assertThat(dial(type, origin)).as("%s", type).isEmpty();
        }
        assertThat(detector.checkPost(origin)).isEmpty();
    }

    private void assertRejected(StreamOrigin origin, StreamOrigin winner) {
        for (StreamType type : StreamType.values()) {
            assertThat(dial(type, origin)).as("%s", type).contains(winner);
        }
        assertThat(detector.checkPost(origin)).contains(winner);
        assertThat(detector.checkPost(winner)).isEmpty();
    }

    @Test
    void shouldRejectSecondProcessWhileFirstIsAlive() {
        alive.add(FIRST);
        dial(StreamType.MESSAGE, FIRST);

        assertRejected(SECOND, FIRST);
        assertAccepted(FIRST);
    }

    @Test
    void shouldRememberProcessAcceptedBeforeStreamsOpen() {
        alive.add(FIRST);
        for (StreamType type : StreamType.values()) {
            assertThat(detector.claimStream(type, FIRST)).isEmpty();
        }
        for (StreamType type : StreamType.values()) {
            open.put(type, FIRST);
        }

        assertRejected(SECOND, FIRST);
    }

    @Test
    void shouldAcceptRestartedProcessWhenOldStreamIsSilent() {
        alive.add(FIRST);
        assertAccepted(FIRST);
        assertRejected(SECOND, FIRST);

        alive.clear();

        assertAccepted(SECOND);
    }

    @Test
    void shouldAcceptRestartedProcessWhenOldStreamIsClosed() {
        alive.add(FIRST);
        assertAccepted(FIRST);
        assertRejected(SECOND, FIRST);

        open.remove(StreamType.MESSAGE);

        assertAccepted(SECOND);
    }

    @Test
    void shouldAcceptRepeatedRestarts() {
        for (int i = 0; i < 100; i++) {
            assertAccepted(instance("run " + i));
        }
    }

    @Test
    void shouldAcceptDifferentProcessAfterStreamsClose() {
        for (int i = 0; i < 100; i++) {
            assertAccepted(i % 2 == 0 ? ETCD : OTHER_ETCD);
            open.clear();
        }
    }

    @Test
    void shouldPreferOriginalProcessAfterReconnect() {
        assertAccepted(ETCD);
        assertAccepted(OTHER_ETCD);
        assertAccepted(ETCD);

        assertRejected(OTHER_ETCD, ETCD);

        open.clear();
        assertAccepted(OTHER_ETCD);
    }

    @Test
    void shouldAssignBothLanesToSameProcess() {
        dial(StreamType.MSGAPP, FIRST);
        dial(StreamType.MESSAGE, SECOND);

        for (int round = 0; round < 3; round++) {
            for (StreamType type : StreamType.values()) {
                dial(type, FIRST);
                dial(type, SECOND);
            }
        }

        assertRejected(SECOND, FIRST);
    }

    @Test
    void shouldRejectDuplicateProcessWithoutInstanceId() {
        alive.add(FIRST);
        assertAccepted(FIRST);

        assertRejected(instance(""), FIRST);
    }

    @Test
    void shouldAllowReconnectWhenProcessHasNoInstanceId() {
        alive.add(ETCD);
        for (int port = 0; port < 100; port++) {
            assertAccepted(ETCD);
            assertAccepted(new StreamOrigin(ETCD.host(), port, ETCD.urls(), null));
        }
    }

    @Test
    void shouldAcceptPostsWhenProcessWasNeverRejected() {
        alive.add(FIRST);
        assertAccepted(FIRST);

        assertThat(detector.checkPost(SECOND)).isEmpty();
    }

    @Test
    void shouldPreferProcessIdentifiedByProbe() {
        alive.add(FIRST);
        assertAccepted(FIRST);
        assertRejected(SECOND, FIRST);

        detector.probed(new Incarnation("second", 1));

        assertThat(detector.checkPost(SECOND)).isEmpty();
        assertAccepted(SECOND);
        assertRejected(FIRST, SECOND);
    }

    @Test
    void shouldAcceptRestartedProcessAfterProbe() {
        detector.probed(new Incarnation("first", 1));
        assertAccepted(FIRST);
        assertRejected(SECOND, FIRST);

        detector.probed(new Incarnation("second", 1));

        assertAccepted(SECOND);
    }
}
