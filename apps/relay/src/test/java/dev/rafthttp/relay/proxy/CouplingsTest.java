package dev.rafthttp.relay.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.relay.PostForwarder;
import dev.rafthttp.internal.relay.StreamControl;
import dev.rafthttp.internal.relay.StreamCoupler;
import dev.rafthttp.internal.relay.StreamCoupler.StreamRequest;
import dev.rafthttp.relay.fixture.Relays;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Which couplings there are, beside member a: the relay dials the uplink to b, and waits for b's. */
class CouplingsTest {
    private static final PostForwarder NO_POSTS = new PostForwarder() {
        @Override
        public CompletionStage<Void> forward(Envelope message) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<Void> forwardSnapshot(Envelope snapshot, SnapshotSource data) {
            throw new UnsupportedOperationException();
        }
    };

    private static final Topology BESIDE_A = new Topology(
            Relays.CLUSTER, Optional.of(Relays.A), Optional.of(URI.create("http://10.0.0.1:2480")), Optional.empty());
    private static final PeerUnreachableException REMOVED = new PeerUnreachableException("peer b has been removed");

    private static final ServerVersion OLD = ServerVersion.parse("3.5.30");
    private static final ServerVersion NEW = ServerVersion.parse("3.6.16");

    private final List<String> dials = new ArrayList<>();
    private final List<String> closed = new ArrayList<>();
    private final List<String> refusals = new ArrayList<>();
    private final Queue<Runnable> timers = new ArrayDeque<>();
    private final Couplings couplings = new Couplings(
            BESIDE_A,
            id -> Optional.of(new Streams(id)),
            (pause, task) -> timers.add(task),
            new RelayEvents(new EventLog(), BESIDE_A, (task, millis) -> {}),
            new Couplings.TargetListener() {});
    private final StreamCoupler ofA = couplings.of(Relays.A, NO_POSTS);

    /** The streams of a member proxy that has no peer any more. */
    private final class Streams implements StreamControl {
        private final MemberId proxied;

        Streams(MemberId proxied) {
            this.proxied = proxied;
        }

        @Override
        public CompletionStage<Void> post(Envelope envelope, Runnable writing) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void dial(MemberId peer, StreamType lane) {
            dials.add(proxied + " to " + peer + " " + lane);
            couplings.of(proxied, NO_POSTS).forPeer(peer).dialFailed(lane, REMOVED);
        }

        @Override
        public CompletionStage<Void> sendWithBackpressure(Envelope envelope) {
            throw new AssertionError("nothing is sent");
        }

        @Override
        public void closeStream(MemberId peer, StreamType lane, Direction direction, Throwable cause) {
            if (direction == Direction.OUTBOUND) {
                closed.add(proxied + " to " + peer + " " + lane);
            }
        }
    }

    /** Lets time pass until nothing is to happen any more, or something happens for ever. */
    private void passTime() {
        for (int i = 0; i < 100 && !timers.isEmpty(); i++) {
            timers.remove().run();
        }
    }

    private enum LateEvent {
        REFUSED {
            @Override
            void tell(StreamCoupler coupler) {
                coupler.forPeer(Relays.B).dialFailed(StreamType.MESSAGE, REMOVED);
            }
        },
        CLOSED {
            @Override
            void tell(StreamCoupler coupler) {
                coupler.forPeer(Relays.B).streamClosed(StreamType.MESSAGE, Direction.OUTBOUND, REMOVED);
            }
        },
        OPENED {
            @Override
            void tell(StreamCoupler coupler) {
                coupler.forPeer(Relays.B).streamOpened(StreamType.MESSAGE, Direction.OUTBOUND);
                coupler.forPeer(Relays.B).streamClosed(StreamType.MESSAGE, Direction.OUTBOUND, REMOVED);
            }
        };

        abstract void tell(StreamCoupler coupler);
    }

    @ParameterizedTest
    @EnumSource
    void shouldDialNothingMoreWhenTheMemberIsForgottenWhileItIsDialled(LateEvent event) {
        couplings.met(Relays.A, Relays.B);
        couplings.forget(Relays.B);
        dials.clear();

        event.tell(ofA);
        passTime();

        assertThat(dials).isEmpty();
        assertThat(timers).isEmpty();
    }

    @Test
    void shouldNotLetAnUplinkBeReadBeforeTheLocalMembersStreamIsAttached() {
        StreamCoupler ofB = couplings.of(Relays.B, NO_POSTS);
        StreamCoupler.StreamRequest request = new StreamCoupler.StreamRequest() {
            @Override
            public void accept() {}

            @Override
            public void refuse(RaftTransportException cause) {
                throw cause;
            }
        };
        ofB.requested(Relays.A, StreamType.MSGAPP, Direction.OUTBOUND, request);
        ofA.requested(Relays.B, StreamType.MSGAPP, Direction.INBOUND, request);
        ofA.forPeer(Relays.B).streamOpened(StreamType.MSGAPP, Direction.INBOUND);

        CompletionStage<Void> readable = ofA.whenReadable(Relays.B, StreamType.MSGAPP);
        assertThat(readable).isNotDone();

        ofB.forPeer(Relays.A).streamOpened(StreamType.MSGAPP, Direction.OUTBOUND);
        assertThat(readable).isCompleted();
    }

    @Test
    void shouldDialAgainAndAgainWhenTheMemberIsOnlyAway() {
        couplings.met(Relays.A, Relays.B);
        dials.clear();

        passTime();

        assertThat(dials).hasSize(100).contains("a to b MSGAPP", "a to b MESSAGE");
    }

    @Test
    void shouldTellTheOtherRelayWhenTheMemberAnnouncesAnotherVersion() {
        couplings.met(Relays.A, Relays.B);
        assertThat(ofA.announcedVersion()).contains(ServerVersion.DEFAULT);

        couplings.of(Relays.B, NO_POSTS).forPeer(Relays.A).versionAnnounced(OLD);
        assertThat(ofA.announcedVersion()).contains(OLD);
        closed.clear();
        couplings.of(Relays.B, NO_POSTS).forPeer(Relays.A).versionAnnounced(OLD);
        assertThat(closed).isEmpty();

        couplings.of(Relays.B, NO_POSTS).forPeer(Relays.A).versionAnnounced(NEW);
        assertThat(ofA.announcedVersion()).contains(NEW);
        assertThat(closed).containsExactlyInAnyOrder("a to b MSGAPP", "a to b MESSAGE");
    }

    @Test
    void shouldRespondToARequestThatComesBeforeTheMeeting() {
        couplings
                .of(Relays.B, NO_POSTS)
                .requested(Relays.A, StreamType.MESSAGE, Direction.OUTBOUND, new StreamRequest() {
                    @Override
                    public void accept() {
                        throw new AssertionError("nothing offers the messages");
                    }

                    @Override
                    public void refuse(RaftTransportException cause) {
                        refusals.add(cause.getMessage());
                    }
                });
        couplings.forget(Relays.A);

        assertThat(refusals).singleElement().asString().contains("has been removed");
    }
}
