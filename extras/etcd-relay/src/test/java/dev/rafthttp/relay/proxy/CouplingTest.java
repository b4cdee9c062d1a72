package dev.rafthttp.relay.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.node.RelayHooks.StreamRequest;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.relay.fixture.Relays;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tests how a coupling handles source and sink events that arrive in different orders. */
class CouplingTest {
    private static final Link LINK = new Link(new MemberId(0xa), new MemberId(0xb), StreamType.MSGAPP);
    private static final PeerException LOST = PeerException.unreachable("connection reset");
    private static final PeerException REFUSED = PeerException.unreachable("connection refused");
    private static final PeerException NOT_NEEDED = PeerException.unreachable("not needed");
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final VirtualScheduler scheduler = new VirtualScheduler();
    private final List<String> log = new ArrayList<>();
    private final List<String> events = new ArrayList<>();
    private Runnable duringDial = () -> {};

    private final Coupling.Listener listener = new Coupling.Listener() {
        @Override
        public void attached(Link link) {
            events.add("attached " + link);
        }

        @Override
        public void detached(Link link, Throwable cause) {
            events.add("detached " + link + ": " + cause.getMessage());
        }
    };

    private Coupling coupling(boolean dialsSource) {
        Coupling.Streams streams = new Coupling.Streams() {
            @Override
            public boolean dialSource() {
                if (dialsSource) {
                    duringDial.run();
                    log.add("dial source");
                }
                return dialsSource;
            }

            @Override
            public void closeSource(Throwable cause) {
                log.add("close source");
            }

            @Override
            public void closeSink(Throwable cause) {
                log.add("close sink");
            }
        };
        return new Coupling(LINK, streams, scheduler, listener);
    }

    private Coupling withDialedSource() {
        return coupling(true);
    }

    private Coupling withOfferedSource() {
        return coupling(false);
    }

    private StreamRequest request(String name) {
        return new StreamRequest() {
            @Override
            public void accept() {
                log.add("accept " + name);
            }

            @Override
            public void reject(Rejection rejection) {
                log.add("reject " + name + ": " + rejection.detail());
            }
        };
    }

    private void assertDone(String... actions) {
        assertThat(log).containsExactly(actions);
        log.clear();
    }

    @Test
    void shouldAcceptReaderWhenSourceOpens() {
        Coupling coupling = withDialedSource();

        coupling.onSinkRequested(request("b"));
        assertDone("dial source");
        coupling.onSourceOpened();

        assertDone("accept b");
    }

    @Test
    void shouldNotReadSourceUntilSinkIsOpen() {
        Coupling coupling = withDialedSource();
        coupling.onSinkRequested(request("b"));
        coupling.onSourceOpened();

        CompletionStage<Void> readable = coupling.whenAttached();
        assertThat(readable).isNotDone();

        coupling.onSinkOpened();
        assertThat(readable).isCompleted();
        scheduler.advance(TIMEOUT);
        assertDone("dial source", "accept b");
        assertThat(coupling.whenAttached()).isCompleted();
    }

    @Test
    void shouldCloseSourceWhenSinkNeverOpens() {
        Coupling coupling = withDialedSource();
        coupling.onSinkRequested(request("b"));
        coupling.onSourceOpened();
        CompletionStage<Void> readable = coupling.whenAttached();
        log.clear();

        scheduler.advance(TIMEOUT);

        assertDone("close sink", "close source");
        assertThat(readable).isNotDone();
    }

    @Test
    void shouldForwardWriterRejectionToReader() {
        Coupling coupling = withDialedSource();
        coupling.onSinkRequested(request("b"));
        log.clear();

        coupling.onSourceDialFailed(new RemovedMemberException(Relays.A, "member was removed"));

        assertThat(log).contains("reject b: member was removed");
    }

    @Test
    void shouldCloseIdleSinkOnlyWhenSourceIsNotOpen() {
        Coupling coupling = withDialedSource();
        coupling.onSinkOpened();
        coupling.closeIdleSink(LOST);
        assertDone("dial source", "close sink");

        coupling.onSinkClosed(LOST);
        coupling.onSinkOpened();
        coupling.onSourceOpened();
        coupling.closeIdleSink(LOST);

        assertDone();
    }

    @Test
    void shouldRedialWhenReaderRetriesAfterRejection() {
        Coupling coupling = withDialedSource();
        coupling.onSinkRequested(request("b"));
        coupling.onSourceDialFailed(REFUSED);
        log.clear();

        coupling.onSinkRequested(request("again"));
        coupling.onSourceOpened();

        assertDone("dial source", "accept again");
    }

    @Test
    void shouldReportAttachedOnlyWhenBothStreamsAreOpen() {
        Coupling coupling = withDialedSource();
        coupling.onSinkRequested(request("b"));
        coupling.onSourceOpened();
        assertThat(events).isEmpty();

        coupling.onSinkOpened();

        assertThat(events).containsExactly("attached a → b (msgapp)");
    }

    @Test
    void shouldReportOnlyFirstFailureWhenBothStreamsClose() {
        Coupling coupling = open();
        events.clear();

        coupling.onSourceClosed(LOST);
        coupling.onSinkClosed(REFUSED);

        assertThat(events).containsExactly("detached a → b (msgapp): connection reset");
    }

    @Test
    void shouldDetachWhenStreamIsReplacedOrMemberIsRemoved() {
        Coupling coupling = open();
        events.clear();
        coupling.onSinkRequested(request("newer"));
        coupling.onSourceClosed(LOST);
        coupling.onSourceOpened();
        coupling.onSinkOpened();

        coupling.remove();

        assertThat(events)
                .containsExactly(
                        "detached a → b (msgapp): stream a → b (msgapp) closed: the reader requested a new stream",
                        "attached a → b (msgapp)",
                        "detached a → b (msgapp): link a → b (msgapp) closed: one of its members has been removed");
    }

    @Test
    void shouldCloseSinkWhenSourceIsLost() {
        Coupling coupling = open();

        coupling.onSourceClosed(LOST);

        assertDone("close sink");
    }

    @Test
    void shouldCloseSourceWhenSinkIsLost() {
        Coupling coupling = open();

        coupling.onSinkClosed(LOST);

        assertDone("close source");
    }

    private Coupling open() {
        Coupling coupling = withDialedSource();
        coupling.onSinkRequested(request("b"));
        coupling.onSourceOpened();
        coupling.onSinkOpened();
        log.clear();
        return coupling;
    }

    @Test
    void shouldRedialSourceWhenReaderRequestsNewStream() {
        Coupling coupling = open();

        coupling.onSinkRequested(request("newer"));
        assertDone("close sink", "close source");
        coupling.onSourceClosed(LOST);
        assertDone("dial source");
        coupling.onSourceOpened();

        assertDone("accept newer");
    }

    @Test
    void shouldIgnoreLateCloseOfPreviousSink() {
        Coupling coupling = open();
        coupling.onSinkRequested(request("newer"));
        coupling.onSourceClosed(LOST);
        coupling.onSourceOpened();
        log.clear();

        coupling.onSinkClosed(LOST);
        coupling.onSinkOpened();
        assertDone();
        coupling.onSinkClosed(LOST);

        assertDone("close source");
    }

    @Test
    void shouldRejectOlderOfTwoRequests() {
        Coupling coupling = withDialedSource();
        coupling.onSinkRequested(request("first"));

        coupling.onSinkRequested(request("second"));
        coupling.onSourceOpened();

        assertDone("dial source", "reject first: replaced by a newer request for the same stream", "accept second");
    }

    @Test
    void shouldCloseSourceWhenNoReaderIsWaiting() {
        Coupling coupling = open();
        coupling.onSinkClosed(LOST);
        coupling.onSourceClosed(LOST);
        log.clear();

        coupling.onSourceOpened();

        assertDone("close source");
    }

    @Test
    void shouldRejectOfferedSourceWhenNoReaderIsWaiting() {
        Coupling coupling = withOfferedSource();

        coupling.onSourceOffered(request("push"), NOT_NEEDED);

        assertDone("reject push: not needed");
    }

    @Test
    void shouldAcceptReaderWhenOfferedSourceOpens() {
        Coupling coupling = withOfferedSource();
        coupling.onSinkRequested(request("b"));
        assertDone();

        coupling.onSourceOffered(request("push"), NOT_NEEDED);
        assertDone("accept push");
        coupling.onSourceOpened();

        assertDone("accept b");
    }

    @Test
    void shouldKeepReaderWaitingWhenOfferedSourceFailsToOpen() {
        Coupling coupling = withOfferedSource();
        coupling.onSinkRequested(request("b"));
        coupling.onSourceOffered(request("push"), NOT_NEEDED);
        coupling.onSourceClosed(LOST);
        log.clear();

        coupling.onSourceOffered(request("push again"), NOT_NEEDED);
        coupling.onSourceOpened();

        assertDone("accept push again", "accept b");
    }

    @Test
    void shouldCloseBothStreamsWhenNewSourceIsOffered() {
        Coupling coupling = withOfferedSource();
        coupling.onSinkRequested(request("b"));
        coupling.onSourceOffered(request("push"), NOT_NEEDED);
        coupling.onSourceOpened();
        coupling.onSinkOpened();
        log.clear();

        coupling.onSourceOffered(request("newer"), NOT_NEEDED);

        assertDone("reject newer: not needed", "close sink", "close source");
    }

    @Test
    void shouldAcceptReplacementSourceWhenSinkOpensLate() {
        Coupling coupling = withOfferedSource();
        coupling.onSinkRequested(request("b"));
        coupling.onSourceOffered(request("push"), NOT_NEEDED);
        coupling.onSourceOpened();
        coupling.onSourceClosed(LOST);
        coupling.onSinkOpened();
        log.clear();

        coupling.onSourceOffered(request("next"), NOT_NEEDED);
        coupling.onSourceOpened();

        assertDone("accept next");
        assertThat(coupling.isAttached()).isTrue();
    }

    @Test
    void shouldCloseUplinkWhenWriterIsDown() {
        Coupling coupling = withDialedSource();
        coupling.onSinkOpened();

        coupling.onSourceDialFailed(REFUSED);

        assertDone("dial source", "close sink");
    }

    @Test
    void shouldDialNextSourceOnlyAfterPreviousHasClosed() {
        Coupling coupling = withDialedSource();
        coupling.onSinkOpened();
        coupling.onSourceOpened();
        log.clear();

        coupling.onSinkClosed(LOST);
        coupling.onSinkOpened();
        assertDone("close source");
        coupling.onSourceClosed(LOST);

        assertDone("dial source");
    }

    @Test
    void shouldRejectReadersAfterRemoval() {
        Coupling coupling = withDialedSource();
        coupling.onSinkRequested(request("b"));
        log.clear();

        coupling.remove();
        coupling.onSinkRequested(request("again"));

        assertThat(log).hasSize(2).allSatisfy(action -> assertThat(action).startsWith("reject"));
    }

    @Test
    void shouldQueueReentrantEvents() {
        Coupling coupling = withDialedSource();
        duringDial = coupling::onSourceOpened;

        coupling.onSinkRequested(request("b"));

        assertDone("dial source", "accept b");
    }

    private Coupling attached(Coupling coupling) {
        coupling.onSinkRequested(request("b"));
        coupling.onSinkOpened();
        coupling.onSourceOpened();
        assertThat(events).containsExactly("attached " + LINK);
        events.clear();
        log.clear();
        return coupling;
    }

    @Test
    void shouldStayAttachedWhenBothStreamsReopenAtOnce() {
        Coupling coupling = withOfferedSource();
        coupling.onSinkRequested(request("first"));
        coupling.onSourceOffered(request("first"), NOT_NEEDED);
        attached(coupling);

        coupling.onSourceClosed(PeerException.gracefulClose());
        coupling.onSinkClosed(PeerException.gracefulClose());
        coupling.onSourceOffered(request("a"), NOT_NEEDED);
        coupling.onSinkRequested(request("b"));
        coupling.onSinkOpened();
        coupling.onSourceOpened();
        scheduler.advance(TIMEOUT);

        assertDone("accept a", "accept b");
        assertThat(events).isEmpty();
    }

    @Test
    void shouldCloseSourceWhenSinkFailsToReopen() {
        Coupling coupling = attached(withDialedSource());
        coupling.onSinkClosed(PeerException.gracefulClose());
        assertDone();

        coupling.onSinkClosed(REFUSED);
        scheduler.advance(TIMEOUT);

        assertDone("close source");
    }

    @Test
    void shouldCloseBothStreamsWhenSinkReopenTimesOut() {
        Coupling coupling = attached(withDialedSource());
        coupling.onSinkClosed(PeerException.gracefulClose());

        scheduler.advance(TIMEOUT);

        assertDone("close sink", "close source");
        assertThat(events).singleElement().asString().contains("timed out");
    }

    @Test
    void shouldRedialWhenSourceDoesNotReopenInTime() {
        Coupling coupling = attached(withDialedSource());
        coupling.onSourceClosed(PeerException.gracefulClose());

        scheduler.advance(TIMEOUT);
        coupling.onSinkRequested(request("b"));

        assertDone("close sink", "close source", "dial source");
    }

    @Test
    void shouldRedialWhenReaderReconnectsDuringSourceReopen() {
        Coupling coupling = attached(withDialedSource());
        coupling.onSourceClosed(PeerException.gracefulClose());

        coupling.onSinkRequested(request("b"));

        assertDone("close sink", "close source", "dial source");
    }

    @Test
    void shouldResetTimeoutForEachGracefulClose() {
        Coupling coupling = attached(withDialedSource());
        coupling.onSourceClosed(PeerException.gracefulClose());
        scheduler.advance(TIMEOUT.minusSeconds(1));
        coupling.onSourceOpened();
        coupling.onSourceClosed(PeerException.gracefulClose());

        scheduler.advance(TIMEOUT.minusSeconds(1));
        assertDone();
        scheduler.advance(Duration.ofSeconds(1));
        assertDone("close sink", "close source");
    }

    @Test
    void shouldCloseBothStreamsWhenSourcesOverlap() {
        Coupling coupling = attached(withDialedSource());

        coupling.onSourceOpened();
        coupling.onSourceClosed(LOST);

        assertDone("close sink", "close source");
    }
}
