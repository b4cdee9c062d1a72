package dev.rafthttp.relay.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.node.RelayHooks.StreamRequest;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerEvent.StreamEnd;
import dev.rafthttp.spi.PeerListener;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a relay whose local member is a and that reaches member b through an uplink. */
class CouplingsTest {

    private static final Topology BESIDE_A = new Topology(
            Relays.CLUSTER, Optional.of(Relays.A), Optional.of(URI.create("http://10.0.0.1:2480")), Optional.empty());
    private static final PeerException REMOVED = PeerException.unreachable("peer b has been removed");

    private static final ServerVersion OLD = ServerVersion.parse("3.5.30");
    private static final ServerVersion NEW = ServerVersion.parse("3.6.16");

    private final List<String> dials = new ArrayList<>();
    private final List<String> closed = new ArrayList<>();
    private final List<String> rejections = new ArrayList<>();
    private final VirtualScheduler scheduler = new VirtualScheduler();
    private final Couplings couplings = new Couplings(
            BESIDE_A,
            id -> Optional.of(proxyOf(id)),
            scheduler,
            new RelayEvents(new EventLog(), BESIDE_A, (task, millis) -> {}),
            new Couplings.TargetListener() {});
    private final Couplings.ProxyHooks ofA = couplings.of(Relays.A);
    private final StreamRequest rejected = new StreamRequest() {
        @Override
        public void accept() {
            throw new AssertionError("unexpected accept");
        }

        @Override
        public void reject(Rejection rejection) {
            rejections.add(rejection.detail());
        }
    };

    private enum LateEvent {
        REFUSED {
            @Override
            void fire(Couplings.ProxyHooks hooks) {
                hooks.forPeer(Relays.B).onEvent(new PeerEvent.DialFailed(StreamType.MESSAGE, REMOVED, false));
            }
        },
        CLOSED {
            @Override
            void fire(Couplings.ProxyHooks hooks) {
                hooks.forPeer(Relays.B)
                        .onEvent(new PeerEvent.StreamClosed(
                                StreamType.MESSAGE, Direction.OUTBOUND, REMOVED, StreamEnd.LOST));
            }
        },
        OPENED {
            @Override
            void fire(Couplings.ProxyHooks hooks) {
                hooks.forPeer(Relays.B).onEvent(new PeerEvent.StreamOpened(StreamType.MESSAGE, Direction.OUTBOUND));
                hooks.forPeer(Relays.B)
                        .onEvent(new PeerEvent.StreamClosed(
                                StreamType.MESSAGE, Direction.OUTBOUND, REMOVED, StreamEnd.LOST));
            }
        };

        abstract void fire(Couplings.ProxyHooks hooks);
    }

    @ParameterizedTest
    @EnumSource
    void shouldStopDialingWhenMemberIsRemovedDuringDial(LateEvent event) {
        couplings.addPeer(Relays.A, Relays.B);
        couplings.forget(Relays.B);
        dials.clear();

        event.fire(ofA);
        scheduler.advance(Duration.ofMinutes(1));

        assertThat(dials).isEmpty();
        assertThat(scheduler.pending()).isZero();
    }

    @Test
    void shouldNotReadUplinkUntilLocalStreamIsOpen() {
        Couplings.ProxyHooks ofB = couplings.of(Relays.B);
        RelayHooks.StreamRequest request = new RelayHooks.StreamRequest() {
            @Override
            public void accept() {}

            @Override
            public void reject(Rejection rejection) {
                throw new IllegalStateException(rejection.detail());
            }
        };
        ofB.intercept(Relays.A, StreamType.MSGAPP, Direction.OUTBOUND, request);
        ofA.intercept(Relays.B, StreamType.MSGAPP, Direction.INBOUND, request);
        ofA.forPeer(Relays.B).onEvent(new PeerEvent.StreamOpened(StreamType.MSGAPP, Direction.INBOUND));

        CompletionStage<Void> readable = ofA.whenReadable(Relays.B, StreamType.MSGAPP);
        assertThat(readable).isNotDone();

        ofB.forPeer(Relays.A).onEvent(new PeerEvent.StreamOpened(StreamType.MSGAPP, Direction.OUTBOUND));
        assertThat(readable).isCompleted();
    }

    @Test
    void shouldBackOffUplinkDialsUntilSourceOpens() {
        couplings.addPeer(Relays.A, Relays.B);
        scheduler.advance(Duration.ofSeconds(10));
        dials.clear();

        scheduler.advance(Duration.ofSeconds(10));

        // Dials are 0.5 to 1 s apart.
        assertThat(dials).filteredOn("a to b MSGAPP"::equals).hasSizeBetween(9, 21);
        assertThat(dials).filteredOn("a to b MESSAGE"::equals).hasSizeBetween(9, 21);

        couplings
                .of(Relays.B)
                .forPeer(Relays.A)
                .onEvent(new PeerEvent.StreamOpened(StreamType.MSGAPP, Direction.INBOUND));
        dials.clear();
        scheduler.advance(Duration.ofMillis(1_700));

        // The 1.7 s wait covers the pending delay of up to 1 s, followed by redial delays of up to 100, 200 and 400 ms.
        assertThat(dials).filteredOn("a to b MSGAPP"::equals).hasSizeGreaterThanOrEqualTo(4);
    }

    @Test
    void shouldRedialImmediatelyWhenUplinkReopens() {
        couplings.addPeer(Relays.A, Relays.B);
        dials.clear();

        ofA.forPeer(Relays.B)
                .onEvent(new PeerEvent.StreamClosed(
                        StreamType.MESSAGE, Direction.OUTBOUND, PeerException.gracefulClose(), StreamEnd.GRACEFUL));

        assertThat(dials).containsExactly("a to b MESSAGE");
    }

    @Test
    void shouldRejectStreamRequestInWrongDialect() {
        couplings.of(Relays.B).intercept(Relays.A, StreamType.MESSAGE, Direction.INBOUND, rejected);
        ofA.intercept(Relays.B, StreamType.MESSAGE, Direction.OUTBOUND, rejected);

        assertThat(rejections).hasSize(2).allMatch(rejection -> rejection.contains("wrong dialect"));
    }

    @Test
    void shouldForwardRemovalNoticeUntilNoticeExpires() {
        PeerListener localMember = couplings.of(Relays.B).forPeer(Relays.A);
        RemovedMemberException removal = new RemovedMemberException(Relays.A, "b was removed");

        localMember.onEvent(new PeerEvent.DialFailed(StreamType.MESSAGE, removal, false));
        ofA.intercept(Relays.B, StreamType.MESSAGE, Direction.INBOUND, rejected);
        localMember.onEvent(new PeerEvent.DialFailed(StreamType.MESSAGE, removal, false));
        scheduler.advance(Duration.ofSeconds(5));
        ofA.intercept(Relays.B, StreamType.MESSAGE, Direction.INBOUND, rejected);

        assertThat(rejections).containsExactly("b was removed", "no reader is waiting for b → a (message)");
    }

    @Test
    void shouldRedialUplinksWhenLocalVersionChanges() {
        couplings.addPeer(Relays.A, Relays.B);
        assertThat(ofA.announcedVersion()).contains(ServerVersion.DEFAULT);

        ((InternalListener) couplings.of(Relays.B).forPeer(Relays.A)).onEvent(new InternalEvent.VersionAnnounced(OLD));
        assertThat(ofA.announcedVersion()).contains(OLD);
        closed.clear();
        ((InternalListener) couplings.of(Relays.B).forPeer(Relays.A)).onEvent(new InternalEvent.VersionAnnounced(OLD));
        assertThat(closed).isEmpty();

        ((InternalListener) couplings.of(Relays.B).forPeer(Relays.A)).onEvent(new InternalEvent.VersionAnnounced(NEW));
        assertThat(ofA.announcedVersion()).contains(NEW);
        assertThat(closed).containsExactlyInAnyOrder("a to b MSGAPP", "a to b MESSAGE");
    }

    @Test
    void shouldRespondToRequestReceivedBeforePeerIsAdded() {
        couplings.of(Relays.B).intercept(Relays.A, StreamType.MESSAGE, Direction.OUTBOUND, rejected);

        couplings.forget(Relays.A);

        assertThat(rejections).singleElement().asString().contains("has been removed");
    }

    /** Returns a proxy that fails every dial immediately. */
    private Couplings.Proxy proxyOf(MemberId proxied) {
        return new Couplings.Proxy() {
            @Override
            public boolean dial(MemberId peer, StreamType type) {
                dials.add(proxied + " to " + peer + " " + type);
                couplings.of(proxied).forPeer(peer).onEvent(new PeerEvent.DialFailed(type, REMOVED, false));
                return true;
            }

            @Override
            public void closeStream(MemberId peer, StreamType type, Direction direction, Throwable cause) {
                if (direction == Direction.OUTBOUND) {
                    closed.add(proxied + " to " + peer + " " + type);
                }
            }

            @Override
            public void startIncarnation() {
                throw new AssertionError("unexpected new incarnation");
            }
        };
    }
}
