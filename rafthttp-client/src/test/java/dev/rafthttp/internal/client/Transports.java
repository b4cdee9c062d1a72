package dev.rafthttp.internal.client;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.testkit.ClosedPort;
import dev.rafthttp.testkit.Timeouts;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** Shared IDs, configurations and messages for the member under test and its peer. */
final class Transports {
    static final MemberId LOCAL = MemberId.parse("a1");
    static final MemberId REMOTE = MemberId.parse("b2");
    static final ClusterId CLUSTER = ClusterId.parse("c1");

    /** A URL on which nothing listens. */
    static final URI NOWHERE = ClosedPort.URL;

    private Transports() {}

    /** Returns a configuration with fast redials, generous timeouts and probing effectively disabled. */
    static TestConfig config() {
        return TestConfig.withLongTimeouts(LOCAL, CLUSTER)
                .peerUrls(List.of(URI.create("http://10.0.0.1:2380"), URI.create("http://10.0.0.2:2380")))
                .linkHeartbeatInterval(Duration.ofMillis(50))
                .redial(Duration.ofMillis(10), Duration.ofMillis(40), Duration.ofMillis(100))
                .probeInterval(Duration.ofMinutes(10));
    }

    /** Returns {@link #config} with etcd's dialect. */
    static TestConfig pullConfig() {
        return config().peerDialect(Dialect.ETCD).pullStreams(Timeouts.LONG, Duration.ofMillis(10));
    }

    /** Returns a new, unstarted runtime. */
    static TransportRuntime runtime(TransportConfig config) {
        return new TransportRuntime(config, new RecordingCallback(), List.of(), RelayHooks.NONE);
    }

    static PeerStatus peer(PeerManager manager) {
        return manager.status().peers().get(0);
    }

    static LaneStatus lane(PeerManager manager, Lane lane) {
        return Objects.requireNonNull(peer(manager).lanes().get(lane));
    }

    static Message heartbeat(long commit) {
        return message(MessageType.MsgHeartbeat).setCommit(commit).build();
    }

    static Message app(long index) {
        return app(index, 8);
    }

    static Message app(long index, int dataBytes) {
        Entry entry = Entry.newBuilder()
                .setTerm(1)
                .setIndex(index + 1)
                .setData(ByteString.copyFrom(new byte[dataBytes]))
                .build();
        return message(MessageType.MsgApp)
                .setIndex(index)
                .setLogTerm(1)
                .setCommit(index)
                .addEntries(entry)
                .build();
    }

    /** Returns a copy of the message, addressed from the peer to the member under test. */
    static Message fromPeer(Message message) {
        return message.toBuilder().setFrom(REMOTE.value()).setTo(LOCAL.value()).build();
    }

    static Message snapshot(long index) {
        return message(MessageType.MsgSnap)
                .setSnapshot(Snapshot.newBuilder()
                        .setMetadata(SnapshotMetadata.newBuilder().setIndex(index)))
                .build();
    }

    private static Message.Builder message(MessageType type) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(LOCAL.value())
                .setTo(REMOTE.value())
                .setTerm(1);
    }

    /** Returns the reason of a {@link PeerException}, and the class of any other failure. */
    static Object reasonOrType(Throwable failure) {
        return failure instanceof PeerException exception ? exception.reason() : failure.getClass();
    }
}
