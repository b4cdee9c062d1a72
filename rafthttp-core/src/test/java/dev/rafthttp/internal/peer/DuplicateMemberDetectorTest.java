package dev.rafthttp.internal.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Direction;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.peer.DuplicateMemberDetector.Slot;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which process keeps a peer's streams if several processes ask for them in turn. */
class DuplicateMemberDetectorTest {
    private static final StreamOrigin ONE = new StreamOrigin("10.0.0.1", 1000, "http://10.0.0.1:2380", "");
    private static final StreamOrigin OTHER = new StreamOrigin("10.0.0.2", 2000, "http://10.0.0.2:2380", "");

    private final VirtualScheduler time = new VirtualScheduler();
    private final Map<Slot, StreamOrigin> open = new HashMap<>();
    private final Set<StreamOrigin> alive = new HashSet<>();
    private final DuplicateMemberDetector duplicates = new DuplicateMemberDetector(
            time,
            (type, direction) -> open.containsKey(new Slot(type, direction)),
            (type, direction) -> alive.contains(open.get(new Slot(type, direction))));

    /** The rival, or empty if the stream has been opened in place of the one before. */
    private Optional<StreamOrigin> ask(StreamType type, StreamOrigin origin) {
        DuplicateMemberDetector.Decision decision = duplicates.decide(type, Direction.INBOUND, origin);
        decision.losers().forEach(open::remove);
        if (decision.rival().isEmpty()) {
            open.put(new Slot(type, Direction.INBOUND), origin);
        }
        return decision.rival();
    }

    /** Lets the two take each other's stream until the one that had it first gets it for good. */
    private void contend() {
        for (int i = 0; i < DuplicateMemberDetector.MAX_WANTED + 2; i++) {
            assertThat(ask(StreamType.MESSAGE, i % 2 == 0 ? ONE : OTHER)).isEmpty();
            time.advance(Duration.ofMillis(50));
        }
    }

    @Test
    void shouldKeepTheFirstAndRefuseTheOtherWhenTwoTakeEachOthersStreams() {
        contend();

        for (int i = 0; i < 100; i++) {
            assertThat(ask(StreamType.MESSAGE, OTHER)).contains(ONE);
            time.advance(Duration.ofSeconds(1));
        }
        assertThat(open.values()).containsExactly(ONE);
    }

    @Test
    void shouldKeepEveryStreamOfAProcessThatIsAlive() {
        alive.add(ONE);
        ask(StreamType.MESSAGE, ONE);

        for (int i = 0; i < 100; i++) {
            assertThat(ask(StreamType.MESSAGE, OTHER)).contains(ONE);
            time.advance(Duration.ofMillis(50));
        }
        assertThat(ask(StreamType.MSGAPP, OTHER)).as("its other lane").contains(ONE);
        assertThat(duplicates.rivalOfPost(OTHER)).contains(ONE);
        assertThat(open.values()).containsExactly(ONE);
    }

    @Test
    void shouldKnowTheProcessOfEachStreamWhenItAskedForAllBeforeOneWasOpen() {
        alive.add(ONE);
        for (StreamType type : StreamType.values()) {
            assertThat(duplicates.decide(type, Direction.INBOUND, ONE).rival()).isEmpty();
        }
        for (StreamType type : StreamType.values()) {
            open.put(new Slot(type, Direction.INBOUND), ONE);
        }

        for (StreamType type : StreamType.values()) {
            assertThat(ask(type, OTHER)).as("%s", type).contains(ONE);
        }
    }

    @Test
    void shouldLetTheRestartedInAsSoonAsItsOldStreamIsClosedOrSilent() {
        alive.add(ONE);
        ask(StreamType.MESSAGE, ONE);
        ask(StreamType.MSGAPP, ONE);
        assertThat(ask(StreamType.MESSAGE, OTHER))
                .as("the end has not arrived yet")
                .contains(ONE);
        open.remove(new Slot(StreamType.MESSAGE, Direction.INBOUND));

        assertThat(ask(StreamType.MESSAGE, OTHER)).isEmpty();
        alive.clear();
        assertThat(ask(StreamType.MSGAPP, OTHER)).isEmpty();
        assertThat(duplicates.rivalOfPost(OTHER)).isEmpty();
    }

    @Test
    void shouldKeepTheFirstWhenTheOtherAsksMoreOften() {
        ask(StreamType.MESSAGE, ONE);
        for (int i = 0; i < DuplicateMemberDetector.MAX_WANTED; i++) {
            assertThat(ask(StreamType.MESSAGE, new StreamOrigin("10.0.0.3", i, "", "new each time " + i)))
                    .isEmpty();
        }

        assertThat(ask(StreamType.MESSAGE, OTHER)).contains(ONE);
        assertThat(open).as("the streams of the others are closed").isEmpty();
        assertThat(ask(StreamType.MESSAGE, ONE)).isEmpty();
        assertThat(ask(StreamType.MESSAGE, OTHER)).contains(ONE);
    }

    @Test
    void shouldKeepTheFirstWhenItTakesItsStreamBackAtTheStartOfAWindow() {
        ask(StreamType.MESSAGE, ONE);
        time.advance(Duration.ofNanos(DuplicateMemberDetector.WINDOW_NANOS - 1));
        ask(StreamType.MESSAGE, OTHER);
        time.advance(Duration.ofMillis(50));
        for (int i = 0; i < DuplicateMemberDetector.MAX_WANTED; i++) {
            assertThat(ask(StreamType.MESSAGE, i % 2 == 0 ? ONE : OTHER)).isEmpty();
        }

        assertThat(ask(StreamType.MESSAGE, OTHER)).contains(ONE);
    }

    @Test
    void shouldGiveTheSameProcessAllLanes() {
        ask(StreamType.MSGAPP, OTHER);
        contend();

        assertThat(open.values()).as("the msgapp stream of the other is closed").containsExactly(ONE);
        assertThat(ask(StreamType.MSGAPP, OTHER)).contains(ONE);
        assertThat(ask(StreamType.MSGAPP, ONE)).isEmpty();
    }

    @Test
    void shouldLetTheOtherInWhenTheFirstIsGone() {
        contend();
        assertThat(ask(StreamType.MESSAGE, OTHER)).contains(ONE);
        open.clear();
        assertThat(ask(StreamType.MESSAGE, OTHER))
                .as("the first may dial again")
                .contains(ONE);
        time.advance(Duration.ofNanos(DuplicateMemberDetector.GONE_NANOS));

        assertThat(ask(StreamType.MESSAGE, OTHER)).isEmpty();
        assertThat(ask(StreamType.MSGAPP, ONE)).contains(OTHER);
        assertThat(ask(StreamType.MSGAPP, OTHER)).isEmpty();
    }

    @Test
    void shouldLetTheRestartedInAtOnceWhenNobodyWasRefusedForAWhile() {
        contend();
        ask(StreamType.MESSAGE, OTHER);
        time.advance(Duration.ofNanos(DuplicateMemberDetector.WINDOW_NANOS + 1));

        assertThat(ask(StreamType.MESSAGE, OTHER)).isEmpty();
    }

    @Test
    void shouldLetItInEachTimeWhenItRestartsNowAndThen() {
        for (int i = 0; i < 100; i++) {
            assertThat(ask(StreamType.MSGAPP, i % 2 == 0 ? ONE : OTHER)).isEmpty();
            assertThat(ask(StreamType.MESSAGE, i % 2 == 0 ? ONE : OTHER)).isEmpty();
            time.advance(Duration.ofSeconds(6));
        }
    }

    @Test
    void shouldLetItInEachTimeWhenItsStreamsAreClosedBetween() {
        for (int i = 0; i < 1000; i++) {
            assertThat(ask(StreamType.MESSAGE, i % 2 == 0 ? ONE : OTHER)).isEmpty();
            open.clear();
        }
    }

    @Test
    void shouldKeepTheOpenStreamWhenNothingTellsTheProcessesApart() {
        for (int i = 0; i < DuplicateMemberDetector.MAX_WANTED + 1; i++) {
            assertThat(ask(StreamType.MESSAGE, new StreamOrigin("10.0.0.1", i, "", "")))
                    .isEmpty();
        }

        assertThat(ask(StreamType.MESSAGE, new StreamOrigin("10.0.0.1", 77, "", "")))
                .contains(new StreamOrigin("10.0.0.1", DuplicateMemberDetector.MAX_WANTED, "", ""));
        assertThat(ask(StreamType.MSGAPP, new StreamOrigin("10.0.0.1", 78, "", "")))
                .isEmpty();
    }

    private static StreamOrigin instance(String name, int port) {
        return new StreamOrigin("10.0.0.1", port, "http://10.0.0.1:2380", name);
    }

    @Test
    void shouldTellProcessesApartByTheirInstanceWhenTheyShareAHostAndUrls() {
        for (int i = 0; i < DuplicateMemberDetector.MAX_WANTED + 2; i++) {
            assertThat(ask(StreamType.MESSAGE, instance(i % 2 == 0 ? "one" : "other", i)))
                    .isEmpty();
        }

        assertThat(ask(StreamType.MESSAGE, instance("other", 90)))
                .map(StreamOrigin::instance)
                .contains("one");
        assertThat(ask(StreamType.MSGAPP, instance("other", 91)))
                .map(StreamOrigin::instance)
                .contains("one");
        assertThat(ask(StreamType.MSGAPP, instance("one", 92))).isEmpty();
        assertThat(duplicates.rivalOfPost(instance("other", 93)))
                .map(StreamOrigin::instance)
                .contains("one");
        assertThat(duplicates.rivalOfPost(instance("one", 94))).isEmpty();
    }

    @Test
    void shouldKeepTheStreamOfAnInstanceWhenTheOtherNamesNoneAndPretendsToBeAtItsAddress() {
        alive.add(instance("one", 1));
        ask(StreamType.MESSAGE, instance("one", 1));

        assertThat(ask(StreamType.MESSAGE, instance("", 2))).contains(instance("one", 1));
        assertThat(ask(StreamType.MESSAGE, instance("one", 3))).isEmpty();
    }

    @Test
    void shouldLetAProcessWithoutAnInstanceReplaceItsOwnStreamWhenThatIsAlive() {
        alive.add(instance("", 1));
        ask(StreamType.MESSAGE, instance("", 1));

        assertThat(ask(StreamType.MESSAGE, instance("", 2))).isEmpty();
    }

    @Test
    void shouldLetAProcessReplaceItsOwnStreamHoweverOften() {
        for (int i = 0; i < 10 * DuplicateMemberDetector.MAX_WANTED; i++) {
            assertThat(ask(StreamType.MESSAGE, instance("one", i))).isEmpty();
        }
    }

    @Test
    void shouldTakePostsOfEitherUnlessItIsDuplicatedOrOnceNobodyHasBeenRefusedForAWhile() {
        assertThat(ask(StreamType.MESSAGE, ONE)).isEmpty();
        assertThat(duplicates.rivalOfPost(OTHER)).isEmpty();
        open.clear();
        contend();
        assertThat(ask(StreamType.MESSAGE, OTHER)).contains(ONE);
        assertThat(duplicates.rivalOfPost(OTHER)).contains(ONE);

        time.advance(DuplicateMemberDetector.WINDOW_NANOS + 1);

        assertThat(duplicates.rivalOfPost(OTHER)).isEmpty();
    }

    @Test
    void shouldGiveTheProvedProcessBothLanesAndItsPostsWhenAnImpostorHasTakenTheStreams() {
        StreamOrigin impostor = instance("impostor", 1);
        StreamOrigin member = instance("member", 2);
        alive.add(impostor);
        for (StreamType type : StreamType.values()) {
            ask(type, impostor);
        }
        for (int i = 0; i <= DuplicateMemberDetector.MAX_WANTED; i++) {
            assertThat(ask(StreamType.MESSAGE, member)).contains(impostor);
        }
        assertThat(duplicates.rivalOfPost(member)).contains(impostor);

        duplicates.provedBy(StreamOrigin.digestOf("member"));

        assertThat(duplicates.rivalOfPost(member)).isEmpty();
        assertThat(ask(StreamType.MESSAGE, member)).isEmpty();
        assertThat(open.values()).containsExactly(member);
        assertThat(ask(StreamType.MSGAPP, member)).isEmpty();
        assertOnlyAccepted(member, impostor);
    }

    @Test
    void shouldRefuseThePostsOfASecondProcessWhenItKeepsAskingForTheStreamsOfTheProvedOne() {
        StreamOrigin member = instance("member", 1);
        duplicates.provedBy(StreamOrigin.digestOf("member"));
        for (StreamType type : StreamType.values()) {
            ask(type, member);
        }

        assertOnlyAccepted(member, instance("copy", 2));
    }

    @Test
    void shouldLetTheRestartedInWhenAProbeHasProvedIt() {
        duplicates.provedBy(StreamOrigin.digestOf("old"));
        alive.add(instance("old", 1));
        ask(StreamType.MESSAGE, instance("old", 1));

        duplicates.provedBy(StreamOrigin.digestOf("new"));

        assertThat(ask(StreamType.MESSAGE, instance("new", 2))).isEmpty();
    }

    private void assertOnlyAccepted(StreamOrigin member, StreamOrigin other) {
        for (int i = 0; i < 100; i++) {
            for (StreamType type : StreamType.values()) {
                assertThat(ask(type, other)).contains(member);
            }
            time.advance(Duration.ofMillis(500));
        }
        assertThat(open.values()).containsExactly(member, member);
        assertThat(duplicates.rivalOfPost(member)).isEmpty();
        assertThat(duplicates.rivalOfPost(other)).contains(member);
    }
}
