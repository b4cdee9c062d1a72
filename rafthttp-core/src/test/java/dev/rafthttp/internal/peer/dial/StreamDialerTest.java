package dev.rafthttp.internal.peer.dial;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.net.UrlPicker;
import dev.rafthttp.internal.peer.PeerHarness;
import dev.rafthttp.internal.peer.PeerParts;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.testkit.LogLines;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the fallback from streams to batches, backoff, and the renewal of streams. */
class StreamDialerTest {
    private static final PeerException RESET = PeerException.unreachable("connection reset");

    private final PeerHarness harness = new PeerHarness();
    private final LogLines log = LogLines.named("dev.rafthttp");
    private final List<Dial> dials = new ArrayList<>();
    private int restartedConnects;
    private Connector.@Nullable Certificates certificates;
    private OptionalLong probeNanos = OptionalLong.of(1);
    private final Connector connector = new Connector() {
        @Override
        public DialedStream newStream(StreamType type, URI url, DialedStream.Listener listener) {
            return new Dial(url, false, listener);
        }

        @Override
        public DialedStream newBatches(StreamType type, URI url, DialedStream.Listener listener) {
            return new Dial(url, true, listener);
        }

        @Override
        public void restartConnects() {
            restartedConnects++;
        }

        @Override
        public void probe(URI url, long timeoutNanos, Consumer<OptionalLong> roundTrip) {
            roundTrip.accept(probeNanos);
        }

        @Override
        public @Nullable Certificates certificates(URI url) {
            return certificates;
        }
    };
    private final StreamDialer dialer = new StreamDialer(
            harness.fixture.environment(), connector, PeerParts.dialTarget(harness.peer), StreamType.MESSAGE);

    /** A dial that remains pending until the test completes it. */
    private final class Dial implements DialedStream {
        final URI url;
        final boolean isBatched;
        final Listener listener;
        boolean isProxied;
        boolean isFinished;
        boolean isClosed;
        boolean isBlockable = true;
        boolean isConnecting;

        Dial(URI url, boolean isBatched, Listener listener) {
            this.url = url;
            this.isBatched = isBatched;
            this.listener = listener;
        }

        @Override
        public void open() {
            dials.add(this);
        }

        @Override
        public boolean isConnecting() {
            return isConnecting;
        }

        @Override
        public void dialTimedOut(long timeoutMillis) {
            listener.rejected(PeerException.unreachable("timed out"));
        }

        @Override
        public void finish() {
            isFinished = true;
            listener.lost();
        }

        @Override
        public boolean isProxied() {
            return isProxied;
        }

        @Override
        public boolean mayBeBlockedByProxy() {
            return !isBatched && isBlockable && !isConnecting;
        }

        @Override
        public void close(Throwable cause) {
            isClosed = true;
            listener.rejected(RESET);
        }
    }

    @BeforeEach
    void start() {
        PeerParts.mailbox(harness.peer).execute(dialer::start);
    }

    @AfterEach
    void close() {
        log.close();
    }

    private Dial last() {
        return dials.get(dials.size() - 1);
    }

    private Dial accept(boolean isProxied) {
        Dial dial = last();
        dial.isProxied = isProxied;
        dial.isBlockable = false;
        dial.listener.opened();
        harness.pass(1);
        return dial;
    }

    private Dial fallBack() {
        awaitRedial();
        assertThat(last().isBatched).isTrue();
        return accept(false);
    }

    private Dial acknowledge(boolean isProxied, long roundTripMillis) {
        Dial dial = accept(isProxied);
        dial.listener.acknowledged(TimeUnit.MILLISECONDS.toNanos(roundTripMillis));
        harness.pass(1);
        return dial;
    }

    /** Opens a proxied stream, and completes the first renewal, which confirms that the proxy passes streams. */
    private Dial streamThroughProxy() {
        accept(true);
        awaitRedial();
        return acknowledge(true, 1);
    }

    private void failDial() {
        last().isBlockable = false;
        last().listener.rejected(RESET);
    }

    private URI fallBackToAdvertisedUrl() {
        URI advertised = URI.create("http://moved:2380");
        harness.peer.urls().advertised(List.of(advertised));
        for (int i = 0; i < UrlPicker.FALLBACK_FAILURES; i++) {
            failDial();
            awaitRedial();
        }
        return advertised;
    }

    private void poll() {
        PeerParts.mailbox(harness.peer).execute(() -> {
            dialer.closeIfInvalid();
            dialer.review(0);
        });
        harness.pass(1);
    }

    @Test
    void shouldShortenBackoffOnlyWhileMessagesAreDropped() {
        for (int i = 0; i < 8; i++) {
            failDial();
            awaitRedial();
        }
        failDial();
        int before = dials.size();

        hurry();
        harness.pass(100);
        assertThat(dials).hasSize(before + 1);

        failDial();
        harness.pass(100);
        assertThat(dials).hasSize(before + 2);

        harness.pass(800);
        failDial();
        harness.pass(490);
        assertThat(dials).hasSize(before + 2);
    }

    @Test
    void shouldNotShortenBackoffAfterPermanentRejection() {
        for (int i = 0; i < 6; i++) {
            reachAnotherMember();
            harness.pass(1000);
        }
        int before = dials.size();
        reachAnotherMember();

        hurry();
        harness.pass(400);

        assertThat(dials).hasSize(before);
    }

    /** The next dial holds that address back, and may reach the peer at another. */
    @Test
    void shouldRedialSoonWhenNameFirstLeadsToAnotherMember() {
        reachAnotherMember();

        harness.pass(100);

        assertThat(dials).hasSize(2);
    }

    private void reachAnotherMember() {
        last().isBlockable = false;
        last().listener.rejected(new PeerException(FailureReason.WRONG_MEMBER, "another member"));
    }

    private void hurry() {
        PeerParts.mailbox(harness.peer).execute(dialer::onMessagesDropped);
    }

    @Test
    void shouldSkipBackoffOncePerIncarnation() {
        followPeer();
        for (String process : List.of("a", "a", "b", "b")) {
            failDial();
            request(process);
        }

        assertThat(dials).hasSize(3);
    }

    @Test
    void shouldSkipBackoffOncePerOutage() {
        followPeer();
        request("a");
        failDial();
        for (int i = 0; i < 8; i++) {
            failDial();
            awaitRedial();
        }
        int before = dials.size();

        for (int i = 0; i < 5; i++) {
            failDial();
            request("a");
        }

        assertThat(dials).hasSize(before + 1);
    }

    @Test
    void shouldRestartTimeoutOfConnectingDialWhenPeerReturns() {
        followPeer();
        last().isConnecting = true;
        harness.pass(900);

        request("a");
        harness.send(heartbeat(1));
        harness.pass(900);

        assertThat(dials).hasSize(1);
        assertThat(harness.status(Lane.MESSAGE).queuedMessages()).isOne();
    }

    @Test
    void shouldKeepMessagesAndTryNextUrlInTimeWhenPeerReturnsDuringDialToSilentUrl() {
        URI other = URI.create("http://other:2380");
        harness.peer.urls().update(List.of(last().url, other));
        followPeer();
        last().isConnecting = true;
        harness.pass(900);

        request("a");
        harness.send(heartbeat(1));
        harness.pass(200);

        assertThat(last().url).isEqualTo(other);
        assertThat(harness.status(Lane.MESSAGE).queuedMessages()).isOne();
    }

    @Test
    void shouldKeepMessagesWaitingWhenEarlierDialFailsAfterPeerHasReturned() {
        followPeer();
        request("a");
        harness.send(heartbeat(1));
        assertThat(last().isClosed).isFalse();

        failDial();
        assertThat(dials).hasSize(2);
        assertThat(harness.status(Lane.MESSAGE).queuedMessages()).isOne();

        failDial();
        assertThat(harness.status(Lane.MESSAGE).queuedMessages()).isZero();
    }

    /** A sidecar sends requests before its node has attached, and rejects every dial until then. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepResponseWhenFirstMessageOfNodeOvertakesRejectionOfDial(boolean hasRejectedBefore) {
        followPeer();
        if (hasRejectedBefore) {
            request("a");
            harness.peer.identity().incarnationAnnounced(new Incarnation("a", 0));
            failDial();
        }

        PeerParts.restarts(harness.peer).nodeActive();
        harness.send(heartbeat(1));
        failDial();
        assertThat(harness.status(Lane.MESSAGE).queuedMessages()).isOne();

        PeerParts.restarts(harness.peer).nodeActive();
        failDial();
        assertThat(harness.status(Lane.MESSAGE).queuedMessages()).isZero();
    }

    @Test
    void shouldDiscardOnlyMessagesForOldProcessWhenPeerRestartsDuringDial() {
        followPeer();
        request("a");
        harness.send(heartbeat(1), heartbeat(2));

        request("b");
        harness.send(heartbeat(3));

        assertThat(harness.status(Lane.MESSAGE).queuedMessages()).isOne();
    }

    @Test
    void shouldReportPeerThatKeepsReturningButCannotBeReached() {
        followPeer();
        harness.send(heartbeat(1));

        for (int i = 0; i < 5; i++) {
            last().isBlockable = false;
            request("a");
            failDial();
            last().isConnecting = true;
            harness.pass(1_600);
        }

        assertThat(harness.raft.unreachable()).isNotEmpty();
    }

    @Test
    void shouldRestartConnectsOnceForBothLanesAndOnlyWhileStreamIsMissing() {
        PeerHarness other = new PeerHarness();
        dials.clear();
        other.peer.newDialers(connector).start();

        other.peer.identity().requested(new Incarnation("a", 0));
        other.settle();
        dials.forEach(dial -> dial.listener.opened());
        other.peer.identity().requested(new Incarnation("b", 0));
        other.settle();

        assertThat(restartedConnects).isOne();
    }

    private void followPeer() {
        PeerParts.restarts(harness.peer).onReturn(sign -> {
            dialer.expectStream(sign);
            PeerParts.mailbox(harness.peer).execute(() -> dialer.onPeerReturned(sign));
        });
    }

    private void request(String process) {
        PeerParts.restarts(harness.peer).requested(new Incarnation(process, 0));
    }

    @Test
    void shouldKeepStreamToAdvertisedUrlUntilPeerRespondsAtConfiguredUrl() {
        URI advertised = fallBackToAdvertisedUrl();
        Dial stream = accept(false);

        awaitRedial();
        failDial();
        poll();
        awaitRedial();

        assertThat(stream.isFinished || stream.isClosed).isFalse();
        assertThat(harness.peer.urls().pick()).isEqualTo(advertised);

        assertThat(acknowledge(false, 1).url).isEqualTo(PeerHarness.URL);
        assertThat(stream.isFinished).isTrue();
        assertThat(harness.peer.urls().pick()).isEqualTo(PeerHarness.URL);
    }

    @Test
    void shouldReturnToConfiguredUrlWhenItsProxyBuffersStreams() {
        fallBackToAdvertisedUrl();
        Dial stream = accept(false);
        awaitRedial();

        assertThat(fallBack().url).isEqualTo(PeerHarness.URL);
        assertThat(stream.isFinished).isTrue();
    }

    @Test
    void shouldRenewForAgeAndCertificatesWhileConfiguredUrlFails() {
        URI advertised = fallBackToAdvertisedUrl();
        streamThroughProxy();
        for (int i = 0; i < 2; i++) {
            awaitRedial();
            assertThat(acknowledge(true, 1).url).isEqualTo(advertised);
        }
        Dial stream = last();
        awaitRedial();
        assertThat(last().url).isEqualTo(PeerHarness.URL);
        failDial();

        certificates = new Connector.Certificates() {};
        poll();

        assertThat(acknowledge(true, 1).url).isEqualTo(advertised);
        assertThat(stream.isFinished).isTrue();
    }

    @Test
    void shouldCloseStreamAndSuccessorWhenUrlIsRemoved() {
        Dial stream = accept(true);
        awaitRedial();
        Dial successor = accept(true);

        harness.peer.urls().update(List.of(URI.create("http://other:2380")));
        poll();
        awaitRedial();

        assertThat(stream.isClosed && successor.isClosed).isTrue();
        assertThat(last().url).hasHost("other");
    }

    @Test
    void shouldCancelRenewalWhenStreamIsLost() {
        Dial batches = fallBack();
        awaitRedial();
        Dial successor = last();

        batches.listener.lost();
        awaitRedial();

        assertThat(successor.isClosed).isTrue();
        assertThat(last().isBatched).isTrue();
    }

    private void reject(int status, Map<String, List<String>> headers) {
        PeerException cause = new PeerException(FailureReason.REJECTED, "responded with " + status);
        cause.initCause(new RejectedException(Rejection.parse(PeerFixture.CLUSTER, status, headers, "")));
        last().listener.rejected(cause);
        harness.settle();
    }

    /** Returns the milliseconds until the next dial. */
    private int awaitRedial() {
        int millis = 0;
        for (int before = dials.size(); dials.size() == before; millis++) {
            assertThat(millis).isLessThan(241_000);
            harness.pass(1);
        }
        return millis;
    }

    @Test
    void shouldFallBackToBatchesWhenDialTimesOut() {
        harness.send(heartbeat(1));

        fallBack();

        assertThat(dials).hasSize(2);
        assertThat(harness.status(Lane.MESSAGE).queuedMessages()).isOne();
        assertThat(harness.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldReportStreamFailureOnceWhenBatchesAreUnsupported() {
        harness.pass(1000);

        reject(404, Map.of(Protocol.CLUSTER_ID, List.of("c1")));
        awaitRedial();

        assertThat(log.warnings()).containsExactly("timed out; retrying");
        assertThat(harness.raft.unreachable()).hasSize(1);
        assertThat(last().isBatched).isFalse();
    }

    @Test
    void shouldNotFallBackToBatchesWhenDialIsAbandoned() {
        PeerParts.mailbox(harness.peer).execute(() -> dialer.abandon(RESET));

        awaitRedial();

        assertThat(dials).noneMatch(dial -> dial.isBatched);
    }

    @Test
    void shouldSwitchBackToStreamWhenProxyStopsBuffering() {
        Dial batches = fallBack();
        harness.pass(900_000);
        assertThat(dials).hasSizeBetween(9, 14);

        awaitRedial();
        accept(true);
        assertThat(batches.isFinished).isFalse();
        last().listener.acknowledged(1);

        assertThat(batches.isFinished).isTrue();
        assertThat(last().isBatched).isFalse();
        assertThat(last().listener.handover()).isCompleted();
        assertThat(harness.raft.unreachable()).isEmpty();
        assertThat(log.warnings())
                .singleElement()
                .asString()
                .contains("sending batches", "proxy_request_buffering off");
        assertThat(log.texts()).last().asString().contains("switching back to streams");
    }

    @Test
    void shouldRecheckStreamSupportImmediatelyAfterSecondFallback() {
        fallBack();
        awaitRedial();
        acknowledge(false, 1).listener.lost();
        awaitRedial();

        fallBack();
        harness.pass(510);

        assertThat(last().isBatched).isFalse();
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void shouldSwitchToBatchesWhenProxyDelaysStream() {
        Dial stream = accept(true);
        awaitRedial();
        acknowledge(true, 400);

        Dial batches = fallBack();
        awaitRedial();
        acknowledge(true, 400);
        harness.pass(3_000);

        assertThat(stream.isFinished).isTrue();
        assertThat(batches.isFinished).isFalse();
        assertThat(log.warnings()).singleElement().asString().contains("option http-no-delay");
    }

    @Test
    void shouldKeepStreamingWhenProbesAreAsSlowAsStream() {
        probeNanos = OptionalLong.of(TimeUnit.MILLISECONDS.toNanos(350));
        Dial stream = accept(true);
        awaitRedial();

        acknowledge(true, 400);

        assertThat(stream.isFinished).isTrue();
        assertThat(dials).noneMatch(dial -> dial.isBatched);
    }

    @ParameterizedTest
    @CsvSource({"502, false, true", "503, true, true", "404, true, false", "404, false, false", "501, false, false"})
    void shouldSwitchBackToStreamWhenBatchesAreUnsupported(int status, boolean isFromMember, boolean staysBatched) {
        fallBack().listener.lost();
        awaitRedial();
        assertThat(last().isBatched).isTrue();

        reject(status, isFromMember ? Map.of(Protocol.CLUSTER_ID, List.of("c1")) : Map.of());
        awaitRedial();

        assertThat(last().isBatched).isEqualTo(staysBatched);
    }

    @Test
    void shouldNotRenewStreamWithoutProxy() {
        accept(false);

        harness.pass(60_000);

        assertThat(dials).hasSize(1);
    }

    @Test
    void shouldRenewProxiedStreamBeforeMaxStreamAge() {
        Dial stream = streamThroughProxy();
        harness.pass(19_900);
        assertThat(last()).isSameAs(stream);

        assertThat(awaitRedial()).isLessThan(3_000);

        assertThat(acknowledge(true, 1).isBatched).isFalse();
        assertThat(stream.isFinished).isTrue();
    }

    @Test
    void shouldExtendDialTimeoutAfterGracefulStreamEnd() {
        accept(true);
        awaitRedial();
        Dial successor = accept(true);
        PeerParts.mailbox(harness.peer).execute(() -> {
            successor.listener.acknowledged(1);
            successor.listener.lost();
        });

        harness.pass(3_000);

        assertThat(dials).hasSize(3);
        assertThat(harness.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldBackOffWhenStreamsCloseRightAfterOpening() {
        for (int i = 0; i < 10; i++) {
            accept(false).listener.lost();
            awaitRedial();
        }

        accept(false).listener.lost();
        harness.pass(490);

        assertThat(dials).hasSize(11);
    }

    @Test
    void shouldResetBackoffAfterStableStream() {
        for (int i = 0; i < 10; i++) {
            accept(false).listener.lost();
            awaitRedial();
        }
        Dial stable = accept(false);
        harness.pass(1_000);

        stable.listener.lost();
        harness.pass(50);

        assertThat(dials).hasSize(12);
    }

    @ParameterizedTest
    @EnumSource
    void shouldBackOffWhenDialsFail(Dialect dialect) {
        PeerHarness other = new PeerHarness(config -> config, dialect, false);
        dials.clear();
        PeerParts.mailbox(other.peer)
                .execute(
                        new StreamDialer(
                                other.fixture.environment(),
                                connector,
                                PeerParts.dialTarget(other.peer),
                                StreamType.MESSAGE)::start);

        for (int millis = 0; millis < 10_000; millis += 10) {
            last().isBlockable = false;
            last().listener.rejected(RESET);
            other.pass(10);
        }

        assertThat(dials).hasSizeBetween(10, 25);
    }

    @Test
    void shouldBackOffWhenPeerRejectsNewCertificates() {
        Dial stream = accept(false);
        certificates = new Connector.Certificates() {};
        poll();

        int millis = 0;
        for (int i = 0; i < 8; i++) {
            failDial();
            poll();
            millis = awaitRedial();
        }
        assertThat(millis).isBetween(7_990, 16_000);
        assertThat(stream.isFinished).isFalse();

        acknowledge(false, 1);
        assertThat(stream.isFinished).isTrue();
    }
}
