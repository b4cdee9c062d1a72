package dev.rafthttp.sidecar.relay;

import dev.rafthttp.fixture.FreeUrls;
import dev.rafthttp.member.ClusterId;
import dev.rafthttp.member.MemberId;
import dev.rafthttp.options.Limits;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.experiment.Experiment;
import dev.rafthttp.sidecar.relay.standin.RelayMember;
import dev.rafthttp.sidecar.relay.standin.Topology;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What tests put relays together from. */
public final class Relays {
    public static final ClusterId CLUSTER = ClusterId.parse("cafe");
    public static final MemberId A = MemberId.parse("a");
    public static final MemberId B = MemberId.parse("b");
    public static final MemberId C = MemberId.parse("c");

    private Relays() {}

    static URI freeUrl() {
        return FreeUrls.next();
    }

    public static Topology alone() {
        return new Topology(CLUSTER, Optional.empty(), Optional.empty(), Optional.empty());
    }

    public static RelayMember member(MemberId id, URI front, URI nextHop) {
        return new RelayMember(id, "member-" + id, List.of(front), nextHop);
    }

    static RelayOptions options(RelayMember... members) {
        return options(Limits.OF_JVM, members);
    }

    static RelayOptions options(Limits limits, RelayMember... members) {
        return options(limits, Experiment.NONE, members);
    }

    static RelayOptions options(Limits limits, Experiment experiment, RelayMember... members) {
        return options(alone(), limits, experiment, members);
    }

    static RelayOptions options(Topology topology, Limits limits, Experiment experiment, RelayMember... members) {
        return new RelayOptions(
                topology,
                List.of(members),
                freeUrl(),
                Optional.empty(),
                Optional.empty(),
                Duration.ofSeconds(2),
                newFolder(),
                limits,
                experiment,
                Optional.empty());
    }

    private static Path newFolder() {
        try {
            return Files.createTempDirectory(Path.of("target"), "relay-");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** How the body of a snapshot from b to a begins: the length of its message, and the message. */
    static byte[] snapshotHead() {
        byte[] message = Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setFrom(B.value())
                .setTo(A.value())
                .build()
                .toByteArray();
        return ByteBuffer.allocate(Long.BYTES + message.length)
                .putLong(message.length)
                .put(message)
                .array();
    }
}
