package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.Connector.Passage;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionResponse;
import dev.rafthttp.testkit.LogLines;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the fallback from streams to batches, backoff, and the renewal of proxied streams. */
class StreamDialerTest {
    private static final PeerUnreachableException RESET = new PeerUnreachableException("connection reset");

    private final PeerBench bench = new PeerBench();
    private final LogLines log = LogLines.named("dev.rafthttp");
    private final List<Dial> dials = new ArrayList<>();
    private final Queue<Consumer<Passage>> trials = new ArrayDeque<>();
    private Connector.@Nullable Certificates certificates;
    private Optional<RaftTransportException> verification = Optional.empty();
    private int verifications;
    private final Queue<Consumer<Boolean>> probes = new ArrayDeque<>();
    private final Connector connector = new Connector() {
        @Override
        public DialedStream newStream(
                StreamType type, URI url, DialedStream.Listener listener, CompletionStage<Void> turn) {
            return new Dial(false, listener);
        }

        @Override
        public DialedStream newBatches(StreamType type, URI url, DialedStream.Listener listener) {
            return new Dial(true, listener);
        }

        @Override
        public void tryStream(URI url, Consumer<Passage> result) {
            trials.add(result);
        }

        @Override
        public void findPeer(URI url, Consumer<Boolean> result) {
            probes.add(result);
        }

        @Override
        public @Nullable Certificates certificates(URI url) {
            return certificates;
        }

        @Override
        public void verifyCertificates(URI url, Consumer<Optional<RaftTransportException>> result) {
            verifications++;
            result.accept(verification);
        }
    };
    private final StreamDialer dialer =
            new StreamDialer(bench.fixture.environment(), connector, bench.peer, StreamType.MESSAGE);

    /** A dial that remains pending until the test completes it. */
    private final class Dial implements DialedStream {
        final boolean isBatched;
        final Listener listener;
        boolean isProxied;
        boolean isFinished;
        boolean isBlockable = true;

        Dial(boolean isBatched, Listener listener) {
            this.isBatched = isBatched;
            this.listener = listener;
        }

        @Override
        public void open() {
            dials.add(this);
        }

        @Override
        public void dialTimedOut(long timeoutMillis) {
            listener.rejected(new PeerUnreachableException("timed out"));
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
            return !isBatched && isBlockable;
        }

        @Override
        public void close(Throwable cause) {
            listener.rejected(RESET);
        }
    }

    @BeforeEach
    void start() {
        bench.peer.mailbox().execute(dialer::start);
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
        dial.listener.opened();
        bench.pass(1);
        return dial;
    }

    private Dial fallBack() {
        awaitRedial();
        assertThat(last().isBatched).isTrue();
        return accept(false);
    }

    @Test
    void shouldKeepStreamToAdvertisedUrlUntilPeerRespondsAtConfiguredUrl() {
        URI configured = bench.peer.urls().pick();
        URI advertised = URI.create("http://moved:2380");
        bench.peer.urls().advertised(List.of(advertised));
        for (int i = 0; i < UrlFallback.FAILURES; i++) {
            last().isBlockable = false;
            last().listener.rejected(RESET);
            awaitRedial();
        }
        Dial stream = accept(false);

        bench.pass(90_000);
        probes.remove().accept(false);
        bench.pass(60_000);

        assertThat(stream.isFinished).isFalse();
        assertThat(bench.peer.urls().pick()).isEqualTo(advertised);

        probes.remove().accept(true);
        bench.pass(1);

        assertThat(stream.isFinished).isTrue();
        assertThat(bench.peer.urls().pick()).isEqualTo(configured);
    }

    private void endTrial(Passage passage) {
        trials.remove().accept(passage);
        bench.pass(1);
    }

    private void reject(int status, Map<String, List<String>> headers) {
        PeerUnreachableException cause = new PeerUnreachableException("responded with " + status);
        cause.initCause(new RejectionResponse(status, headers, ""));
        last().listener.rejected(cause);
        bench.settle();
    }

    private void awaitRedial() {
        for (int before = dials.size(), millis = 0; dials.size() == before; millis++) {
            assertThat(millis).isLessThan(60_000);
            bench.pass(1);
        }
    }

    @Test
    void shouldFallBackToBatchesWhenDialTimesOut() {
        bench.send(heartbeat(1));

        fallBack();

        assertThat(dials).hasSize(2);
        assertThat(bench.status(Lane.MESSAGE).queuedMessages()).isOne();
        assertThat(bench.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldReportStreamFailureOnceWhenBatchesAreUnsupported() {
        bench.pass(1000);

        reject(404, Map.of(Protocol.CLUSTER_ID, List.of("c1")));
        awaitRedial();

        assertThat(log.warnings()).containsExactly("timed out; retrying");
        assertThat(bench.raft.unreachable()).hasSize(1);
        assertThat(last().isBatched).isFalse();
    }

    @Test
    void shouldNotFallBackToBatchesWhenDialIsAbandoned() {
        bench.peer.mailbox().execute(() -> dialer.abandon(RESET));

        awaitRedial();

        assertThat(dials).noneMatch(dial -> dial.isBatched);
    }

    @Test
    void shouldSwitchBackToStreamWhenProxyStopsBuffering() {
        Dial batches = fallBack();
        endTrial(Passage.BLOCKED);
        for (long pause : new long[] {15_000, 30_000, 60_000, 120_000, 240_000, 240_000}) {
            bench.pass(pause - 100);
            assertThat(trials).isEmpty();
            bench.pass(100);
            endTrial(pause == 30_000 ? Passage.UNKNOWN : Passage.BLOCKED);
        }
        assertThat(batches.isFinished).isFalse();

        bench.pass(240_000);
        endTrial(Passage.CLEAR);

        assertThat(batches.isFinished).isTrue();
        assertThat(accept(false).isBatched).isFalse();
        assertThat(log.warnings())
                .singleElement()
                .asString()
                .contains("sending batches", "proxy_request_buffering off");
        assertThat(log.texts()).last().asString().contains("switching back to streams");
    }

    @Test
    void shouldRecheckStreamSupportImmediatelyAfterSecondFallback() {
        fallBack();
        endTrial(Passage.CLEAR);
        accept(false).listener.lost();
        awaitRedial();

        fallBack();

        assertThat(trials).hasSize(1);
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void shouldSwitchToBatchesWhenProxyDelaysStream() {
        Dial stream = accept(true);

        endTrial(Passage.DELAYED);

        assertThat(stream.isFinished).isTrue();
        assertThat(last().isBatched).isTrue();
        assertThat(log.warnings()).singleElement().asString().contains("option http-no-delay");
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

        bench.pass(60_000);

        assertThat(dials).hasSize(1);
        assertThat(trials).isEmpty();
    }

    @Test
    void shouldRenewProxiedStreamBeforeMaxStreamAge() {
        Dial stream = accept(true);
        endTrial(Passage.CLEAR);
        bench.pass(19_900);
        assertThat(stream.isFinished).isFalse();

        bench.pass(5200);

        assertThat(stream.isFinished).isTrue();
        assertThat(dials.get(1).isBatched).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"10200, true", "13000, false"})
    void shouldLowerMaxStreamAgeWhenTwoStreamsFailAtSameAge(long secondAge, boolean isRenewed) {
        for (long age : new long[] {10_000, secondAge}) {
            Dial stream = accept(true);
            bench.pass(age);
            stream.listener.lost();
            awaitRedial();
        }

        Dial third = accept(true);
        bench.pass(9900);

        assertThat(third.isFinished).isEqualTo(isRenewed);
    }

    /**
     * Simulates a proxy that resets streams after {@code limitMillis}. Returns each stream's lifetime in milliseconds.
     */
    private List<Long> agesBehindProxy(long limitMillis, Duration time) {
        List<Long> ages = new ArrayList<>();
        for (long passed = 0; passed < time.toMillis(); passed += ages.get(ages.size() - 1)) {
            Dial stream = accept(true);
            long age = 0;
            for (; !stream.isFinished && age < limitMillis; age += 100) {
                bench.pass(100);
            }
            ages.add(age);
            if (!stream.isFinished) {
                stream.listener.lost();
                awaitRedial();
            } else if (stream.equals(last())) {
                awaitRedial();
            }
        }
        return ages;
    }

    @Test
    void shouldRestoreMaxStreamAgeWhenProxyStopsClosingStreams() {
        assertThat(agesBehindProxy(2_000, Duration.ofSeconds(4))).containsExactly(2_000L, 2_000L);

        List<Long> ages = agesBehindProxy(Long.MAX_VALUE, Duration.ofMinutes(7));

        assertThat(ages.get(0)).isLessThan(2_000);
        assertThat(ages.subList(ages.size() - 3, ages.size())).allMatch(age -> age >= 19_000);
    }

    @Test
    void shouldRarelyLoseStreamsWhenProxyLimitsStreamAge() {
        List<Long> ages = agesBehindProxy(10_000, Duration.ofMinutes(30));

        assertThat(ages).filteredOn(age -> age == 10_000).hasSize(4);
    }

    @Test
    void shouldExtendDialTimeoutAfterGracefulStreamEnd() {
        accept(true);
        endTrial(Passage.DELAYED);

        bench.pass(3_000);

        assertThat(dials).hasSize(2);
        assertThat(bench.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldBackOffWhenStreamsCloseRightAfterOpening() {
        for (int i = 0; i < 10; i++) {
            accept(false).listener.lost();
            awaitRedial();
        }

        accept(false).listener.lost();
        bench.pass(490);

        assertThat(dials).hasSize(11);
    }

    @Test
    void shouldResetBackoffAfterStableStream() {
        for (int i = 0; i < 10; i++) {
            accept(false).listener.lost();
            awaitRedial();
        }
        Dial stable = accept(false);
        bench.pass(1_000);

        stable.listener.lost();
        bench.pass(50);

        assertThat(dials).hasSize(12);
    }

    @ParameterizedTest
    @EnumSource
    void shouldBackOffWhenDialsFail(Dialect dialect) {
        PeerBench other = new PeerBench(config -> config, dialect, false);
        dials.clear();
        other.peer
                .mailbox()
                .execute(
                        new StreamDialer(other.fixture.environment(), connector, other.peer, StreamType.MESSAGE)
                                ::start);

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
        verification = Optional.of(RESET);

        checkCertificates(19);
        assertThat(verifications).isEqualTo(4);
        assertThat(stream.isFinished).isFalse();

        verification = Optional.empty();
        checkCertificates(1);
        assertThat(stream.isFinished).isTrue();
    }

    private void checkCertificates(int times) {
        for (int i = 0; i < times; i++) {
            bench.peer.mailbox().execute(() -> dialer.renewIfOutdated(Duration.ZERO));
            bench.pass(1);
        }
    }
}
