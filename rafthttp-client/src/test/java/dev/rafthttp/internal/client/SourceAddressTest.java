package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.testkit.LogLines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class SourceAddressTest {
    private static final InetAddress OLD = new InetSocketAddress("192.0.2.1", 0).getAddress();
    private static final InetAddress NEW = new InetSocketAddress("192.0.2.2", 0).getAddress();
    private static final InetAddress PROXY = new InetSocketAddress("192.0.2.3", 0).getAddress();
    private static final Incarnation FIRST = new Incarnation("first", 0);
    private static final Incarnation SECOND = new Incarnation("second", 0);

    private final SourceAddress source = new SourceAddress(Transports.REMOTE);

    @Test
    void shouldAnnounceOnlyNewAddresses() {
        assertThat(source.recordStream(OLD, FIRST)).isTrue();
        assertThat(source.recordStream(OLD, FIRST)).isFalse();
        assertThat(source.recordStream(NEW, SECOND)).isTrue();
        assertThat(source.get()).isEqualTo(NEW);
        assertThat(source.recordStream(null, SECOND)).isFalse();
        assertThat(source.get()).isNull();
    }

    @Test
    void shouldRetireAddressWhenNameWorkedBeforeStreamArrived() {
        source.recordResolvedResponse(PROXY, FIRST);

        assertThat(source.recordStream(OLD, FIRST)).isFalse();
        assertThat(source.get()).isNull();
    }

    @Test
    void shouldKeepAddressRetiredWhenPeerRestartsThere() {
        source.recordStream(OLD, FIRST);
        source.recordResolvedResponse(PROXY, FIRST);

        source.recordStream(OLD, SECOND);

        assertThat(source.get()).isNull();
    }

    @Test
    void shouldOfferAddressWhenNameLedToItDirectly() {
        source.recordResolvedResponse(OLD, FIRST);
        source.recordStream(OLD, FIRST);
        source.recordResolvedResponse(OLD, FIRST);

        source.recordStream(OLD, SECOND);

        assertThat(source.get()).isEqualTo(OLD);
    }

    @Test
    void shouldOfferAddressWhenNameLedOnlyToPreviousProcess() {
        source.recordResolvedResponse(PROXY, FIRST);
        source.recordStream(NEW, SECOND);
        source.recordResolvedResponse(PROXY, FIRST);

        assertThat(source.get()).isEqualTo(NEW);
    }

    @Test
    void shouldOfferAddressWhenRunningProcessMoves() {
        source.recordStream(OLD, FIRST);
        source.recordResolvedResponse(PROXY, FIRST);

        source.recordStream(NEW, FIRST);
        source.recordStream(NEW, FIRST);

        assertThat(source.get()).isEqualTo(NEW);
    }

    @Test
    void shouldKeepAddressAndLogOnceWhenPeerRespondsThere() {
        source.recordStream(NEW, FIRST);

        try (LogLines log = LogLines.of(SourceAddress.class)) {
            source.recordOtherResponse(NEW, "peer.test");
            source.recordOtherResponse(NEW, "peer.test");

            assertThat(log.texts())
                    .containsExactly("peer b2 is unreachable at peer.test; using its source address 192.0.2.2");
        }
        assertThat(source.get()).isEqualTo(NEW);
    }
}
