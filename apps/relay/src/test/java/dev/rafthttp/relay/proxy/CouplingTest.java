package dev.rafthttp.relay.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.error.Reopening;
import dev.rafthttp.internal.relay.StreamCoupler.StreamRequest;
import dev.rafthttp.relay.fixture.Relays;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Two halves of one stream, in each of the three places of a relay. Events are fed by hand, in any order they may come in. */
class CouplingTest {
    private static final Link LINK = new Link(new MemberId(0xa), new MemberId(0xb), StreamType.MSGAPP);
    private static final PeerUnreachableException LOST = new PeerUnreachableException("connection reset");
    private static final PeerUnreachableException REFUSED = new PeerUnreachableException("connection refused");

    private final List<String> log = new ArrayList<>();
    private final Queue<Runnable> timers = new ArrayDeque<>();
    private final List<Duration> pauses = new ArrayList<>();
    private final List<String> told = new ArrayList<>();

    /** Thrown by the next dial or accept. */
    private @Nullable Error failure;

    private final Coupling.Listener listener = new Coupling.Listener() {
        @Override
        public void attached(Link link) {
            told.add("attached " + link);
        }

        @Override
        public void detached(Link link, Throwable cause) {
            told.add("detached " + link + ": " + cause.getMessage());
        }
    };

    private Coupling coupling(boolean sourceDialled, boolean sinkDialled) {
        return new Coupling(
                LINK,
                end("source", sourceDialled),
                end("sink", sinkDialled),
                (pause, task) -> {
                    pauses.add(pause);
                    timers.add(task);
                },
                listener);
    }

    /** In front of both members. */
    private Coupling alone() {
        return coupling(true, false);
    }

    private Coupling besideTheReader() {
        return coupling(false, false);
    }

    private Coupling besideTheWriter() {
        return coupling(true, true);
    }

    private void done(String action) {
        log.add(action);
        Error thrown = failure;
        failure = null;
        if (thrown != null) {
            throw thrown;
        }
    }

    private Coupling.End end(String name, boolean dialled) {
        return new Coupling.End() {
            @Override
            public boolean isDialled() {
                return dialled;
            }

            @Override
            public void dial() {
                done("dial " + name);
            }

            @Override
            public void close(Throwable cause) {
                log.add("close " + name);
            }
        };
    }

    private StreamRequest request(String name) {
        return new StreamRequest() {
            @Override
            public void accept() {
                done("accept " + name);
            }

            @Override
            public void refuse(RaftTransportException cause) {
                log.add("refuse " + name + ": " + cause.getMessage());
            }
        };
    }

    private void assertDone(String... actions) {
        assertThat(log).containsExactly(actions);
        log.clear();
    }

    @Test
    void shouldRespondToTheReaderAsTheWriterRespondsWhenAlone() {
        Coupling coupling = alone();
        coupling.start();

        coupling.sinkAsked(request("b"));
        assertDone("dial source");
        coupling.sourceOpened();

        assertDone("accept b");
    }

    @Test
    void shouldLetTheSourceBeReadOnlyWhenTheSinkIsAttached() {
        Coupling coupling = alone();
        coupling.sinkAsked(request("b"));
        coupling.sourceOpened();

        CompletionStage<Void> readable = coupling.whenAttached();
        assertThat(readable).isNotDone();

        coupling.sinkOpened();
        assertThat(readable).isCompleted();
        timers.remove().run();
        assertDone("dial source", "accept b");
        assertThat(coupling.whenAttached()).isCompleted();
    }

    @Test
    void shouldCloseAnUnreadSourceWhenTheSinkNeverAttaches() {
        Coupling coupling = alone();
        coupling.sinkAsked(request("b"));
        coupling.sourceOpened();
        CompletionStage<Void> readable = coupling.whenAttached();
        log.clear();

        timers.remove().run();

        assertDone("close sink", "close source");
        assertThat(readable).isNotDone();
    }

    @Test
    void shouldPassTheRefusalOnWhenTheWriterRefuses() {
        Coupling coupling = alone();
        coupling.sinkAsked(request("b"));
        log.clear();

        coupling.sourceRefused(new RemovedMemberException(Relays.A, "says that this member has been removed"));

        assertThat(log).contains("refuse b: says that this member has been removed");
    }

    @Test
    void shouldDialTheSinkAgainOnlyIfTheRelayDialsItAndNoMessagesPass() {
        Coupling writers = besideTheWriter();
        writers.start();
        writers.sinkOpened();
        log.clear();

        writers.dialSinkAgain(LOST);
        assertDone("close sink");
        writers.sinkClosed(LOST);
        timers.remove().run();
        assertDone("dial sink");

        writers.sinkOpened();
        writers.sourceOpened();
        assertDone();
        log.clear();
        writers.dialSinkAgain(LOST);
        assertDone();

        Coupling readers = besideTheReader();
        readers.sinkAsked(request("b"));
        readers.dialSinkAgain(LOST);
        assertDone();
    }

    @Test
    void shouldDialAgainWhenTheReaderAsksAgainAfterARefusal() {
        Coupling coupling = alone();
        coupling.sinkAsked(request("b"));
        coupling.sourceRefused(REFUSED);
        log.clear();

        coupling.sinkAsked(request("again"));
        coupling.sourceOpened();

        assertDone("dial source", "accept again");
    }

    @Test
    void shouldHandleTheNextEventsWhenOneRunsOutOfMemory() {
        Coupling coupling = alone();
        failure = new OutOfMemoryError("of this test");
        coupling.sinkAsked(request("b"));
        coupling.sourceRefused(new PeerUnreachableException("not dialled"));

        coupling.sinkAsked(request("again"));
        coupling.sourceOpened();

        assertDone("dial source", "refuse b: not dialled", "close sink", "dial source", "accept again");
    }

    @Test
    void shouldTellThatTheLaneIsAttachedOnlyWhenBothHalvesAreOpen() {
        Coupling coupling = alone();
        coupling.sinkAsked(request("b"));
        coupling.sourceOpened();
        assertThat(told).isEmpty();

        coupling.sinkOpened();

        assertThat(told).containsExactly("attached a → b (msgapp)");
    }

    @Test
    void shouldTellTheFirstCauseWhenTheLaneIsDetached() {
        Coupling coupling = open();
        told.clear();

        coupling.sourceClosed(LOST);
        coupling.sinkClosed(REFUSED);

        assertThat(told).containsExactly("detached a → b (msgapp): connection reset");
    }

    @Test
    void shouldTellWhyWhenTheReaderAsksAgainOrAMemberIsRemoved() {
        Coupling coupling = open();
        told.clear();
        coupling.sinkAsked(request("newer"));
        coupling.sourceClosed(LOST);
        coupling.sourceOpened();
        coupling.sinkOpened();

        coupling.close();

        assertThat(told)
                .containsExactly(
                        "detached a → b (msgapp): the reader of a → b (msgapp) has asked for a newer stream",
                        "attached a → b (msgapp)",
                        "detached a → b (msgapp): a member of a → b (msgapp) has been removed");
    }

    @Test
    void shouldCloseTheSinkWhenTheSourceIsLost() {
        Coupling coupling = open();

        coupling.sourceClosed(LOST);

        assertDone("close sink");
    }

    @Test
    void shouldCloseTheSourceWhenTheSinkIsLost() {
        Coupling coupling = open();

        coupling.sinkClosed(LOST);

        assertDone("close source");
    }

    private Coupling open() {
        Coupling coupling = alone();
        coupling.sinkAsked(request("b"));
        coupling.sourceOpened();
        coupling.sinkOpened();
        log.clear();
        return coupling;
    }

    @Test
    void shouldEndBothAndDialAnewWhenTheReaderAsksForANewerStream() {
        Coupling coupling = open();

        coupling.sinkAsked(request("newer"));
        assertDone("close sink", "close source");
        coupling.sourceClosed(LOST);
        assertDone("dial source");
        coupling.sourceOpened();

        assertDone("accept newer");
    }

    @Test
    void shouldKeepTheNewStreamWhenTheEndOfTheOldOneIsToldLate() {
        Coupling coupling = open();
        coupling.sinkAsked(request("newer"));
        coupling.sourceClosed(LOST);
        coupling.sourceOpened();
        log.clear();

        coupling.sinkClosed(LOST);
        coupling.sinkOpened();
        assertDone();
        coupling.sinkClosed(LOST);

        assertDone("close source");
    }

    @Test
    void shouldRefuseTheOlderRequestWhenTheReaderAsksTwice() {
        Coupling coupling = alone();
        coupling.sinkAsked(request("first"));

        coupling.sinkAsked(request("second"));
        coupling.sourceOpened();

        assertDone("dial source", "refuse first: replaced by a newer request for the same stream", "accept second");
    }

    @Test
    void shouldCloseASourceWhenItOpensAfterItWasGivenUp() {
        Coupling coupling = open();
        coupling.sinkClosed(LOST);
        coupling.sourceClosed(LOST);
        log.clear();

        coupling.sourceOpened();

        assertDone("close source");
    }

    @Test
    void shouldRefuseTheOtherRelayWhenNobodyAsks() {
        Coupling coupling = besideTheReader();

        coupling.sourceAsked(request("push"));

        assertDone("refuse push: nobody asks for a → b (msgapp)");
    }

    @Test
    void shouldRespondToTheReaderAtTheFirstByteWhenTheOtherRelayPushes() {
        Coupling coupling = besideTheReader();
        coupling.sinkAsked(request("b"));
        assertDone();

        coupling.sourceAsked(request("push"));
        assertDone("accept push");
        coupling.sourceOpened();

        assertDone("accept b");
    }

    @Test
    void shouldLetTheReaderWaitWhenAPushEndsBeforeItsFirstByte() {
        Coupling coupling = besideTheReader();
        coupling.sinkAsked(request("b"));
        coupling.sourceAsked(request("push"));
        coupling.sourceClosed(LOST);
        log.clear();

        coupling.sourceAsked(request("push again"));
        coupling.sourceOpened();

        assertDone("accept push again", "accept b");
    }

    @Test
    void shouldEndBothWhenTheOtherRelayPushesANewerStream() {
        Coupling coupling = besideTheReader();
        coupling.sinkAsked(request("b"));
        coupling.sourceAsked(request("push"));
        coupling.sourceOpened();
        coupling.sinkOpened();
        log.clear();

        coupling.sourceAsked(request("newer"));

        assertDone("refuse newer: nobody asks for a → b (msgapp)", "close sink", "close source");
    }

    @Test
    void shouldRefuseAPushWhenTheWriterIsReachedDirectly() {
        Coupling coupling = alone();
        coupling.sinkAsked(request("b"));
        log.clear();

        coupling.sourceAsked(request("push"));

        assertDone("refuse push: nobody asks for a → b (msgapp)");
    }

    @Test
    void shouldAskTheWriterWhenItsPushIsAccepted() {
        Coupling coupling = besideTheWriter();
        coupling.start();
        assertDone("dial sink");

        coupling.sinkOpened();

        assertDone("dial source");
    }

    @Test
    void shouldDialAPushAgainSoonWhenItIsRefused() {
        Coupling coupling = besideTheWriter();
        coupling.start();
        coupling.sinkRefused();
        log.clear();

        timers.remove().run();

        assertDone("dial sink");
        assertThat(pauses).containsExactly(Duration.ofMillis(100));
    }

    @Test
    void shouldDialAPushAgainLaterWhenTheWriterIsAway() {
        Coupling coupling = besideTheWriter();
        coupling.start();
        coupling.sinkOpened();
        coupling.sourceRefused(REFUSED);
        assertDone("dial sink", "dial source", "close sink");

        coupling.sinkClosed(REFUSED);

        assertThat(pauses).containsExactly(Duration.ofSeconds(1));
    }

    @Test
    void shouldAskTheWriterAnewWhenTheNextPushOpensBeforeTheSourceHasClosed() {
        Coupling coupling = besideTheWriter();
        coupling.start();
        coupling.sinkOpened();
        coupling.sourceOpened();
        log.clear();

        coupling.sinkClosed(LOST);
        coupling.sinkOpened();
        assertDone("close source");
        coupling.sourceClosed(LOST);

        assertDone("dial source");
    }

    @Test
    void shouldDoNothingMoreWhenAMemberIsGone() {
        Coupling coupling = besideTheWriter();
        coupling.start();
        coupling.sinkRefused();
        log.clear();

        coupling.close();
        timers.remove().run();

        assertDone();
    }

    @Test
    void shouldRefuseWhoAsksWhenAMemberIsGone() {
        Coupling coupling = alone();
        coupling.sinkAsked(request("b"));
        log.clear();

        coupling.close();
        coupling.sinkAsked(request("again"));

        assertThat(log).hasSize(2).allSatisfy(action -> assertThat(action).startsWith("refuse"));
    }

    @Test
    void shouldDealWithAnEventAfterTheOneThatCausedIt() {
        List<String> order = new ArrayList<>();
        Coupling[] coupling = new Coupling[1];
        Coupling.End source = new Coupling.End() {
            @Override
            public boolean isDialled() {
                return true;
            }

            @Override
            public void dial() {
                order.add("dial");
                coupling[0].sourceOpened();
                order.add("dialled");
            }

            @Override
            public void close(Throwable cause) {}
        };
        coupling[0] = new Coupling(LINK, source, end("sink", false), (pause, task) -> {}, listener);

        coupling[0].sinkAsked(new StreamRequest() {
            @Override
            public void accept() {
                order.add("accept");
            }

            @Override
            public void refuse(RaftTransportException cause) {
                order.add("refuse");
            }
        });

        assertThat(order).containsExactly("dial", "dialled", "accept");
    }

    private Coupling attached(Coupling coupling) {
        coupling.sinkAsked(request("b"));
        coupling.sourceAsked(request("a"));
        coupling.sinkOpened();
        coupling.sourceOpened();
        assertThat(told).containsExactly("attached " + LINK);
        told.clear();
        log.clear();
        return coupling;
    }

    @Test
    void shouldCloseNothingWhenBothHalvesAreOpenedAgainAtOnce() {
        Coupling coupling = attached(besideTheReader());

        coupling.sourceClosed(new Reopening());
        coupling.sinkClosed(new Reopening());
        coupling.sourceAsked(request("a"));
        coupling.sinkAsked(request("b"));
        coupling.sinkOpened();
        coupling.sourceOpened();
        timers.forEach(Runnable::run);

        assertDone("accept a", "accept b");
        assertThat(told).isEmpty();
    }

    @Test
    void shouldCloseTheSourceWhenTheSinkIsRefusedThatWasToBeOpenedAgain() {
        Coupling coupling = attached(besideTheWriter());
        coupling.sinkClosed(new Reopening());
        assertDone("dial sink");

        coupling.sinkRefused();
        timers.forEach(Runnable::run);

        assertDone("close source", "dial sink");
    }

    @Test
    void shouldCloseBothHalvesWhenTheReaderDoesNotAskAgain() {
        Coupling coupling = attached(alone());
        coupling.sinkClosed(new Reopening());

        timers.remove().run();

        assertDone("close sink", "close source");
        assertThat(told).singleElement().asString().endsWith("was not opened again");
    }

    @Test
    void shouldBeginAnewWhenTheSourceIsNotOpenedAgain() {
        Coupling coupling = attached(alone());
        coupling.sourceClosed(new Reopening());

        timers.remove().run();
        coupling.sinkAsked(request("b"));

        assertDone("close sink", "close source", "dial source");
    }

    @Test
    void shouldDialWhenTheReaderAsksForANewerStreamWhileTheSourceIsOpenedAgain() {
        Coupling coupling = attached(alone());
        coupling.sourceClosed(new Reopening());

        coupling.sinkAsked(request("b"));

        assertDone("close sink", "close source", "dial source");
    }

    @Test
    void shouldGiveEachReopeningItsOwnTime() {
        Coupling coupling = attached(alone());
        coupling.sourceClosed(new Reopening());
        coupling.sourceOpened();
        coupling.sourceClosed(new Reopening());

        timers.remove().run();

        assertDone();
    }

    @Test
    void shouldCloseTheNextSourceWhenItOpensBeforeTheLossOfTheLastIsTold() {
        Coupling coupling = attached(alone());

        coupling.sourceOpened();
        coupling.sourceClosed(LOST);

        assertDone("close sink", "close source");
    }
}
