package dev.rafthttp.sidecar.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.peers.Peers;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/**
 * Passes received messages and snapshots through the observers and the interceptor to the session that they were sent
 * to. Thread-safe.
 */
public final class Incoming {
    private final MemberId member;
    private final Instruments instruments;
    private final @Nullable Interceptor interceptor;
    private final TransportInternals transport;
    private final Peers peers;

    /** This memory cannot be reclaimed, so it leaves half of the budget to the messages of other groups. */
    private final Quota snapshots = new Quota(
            MemoryBudget.ofProcess(),
            "snapshots for the node",
            MemoryBudget.ofProcess().maxBytes() / 2);

    public Incoming(MemberId member, Instruments instruments, TransportInternals transport, Peers peers) {
        this.member = member;
        this.instruments = instruments;
        this.interceptor = instruments.extension().interceptor().orElse(null);
        this.transport = transport;
        this.peers = peers;
    }

    CompletionStage<Void> deliver(Session session, Envelope envelope) {
        if (envelope.message().getType() == MessageType.MsgSnap) {
            return offerFromMemory(session, envelope);
        }
        RoutedMessage routed = observe(envelope);
        return interceptor == null
                ? session.deliver(envelope)
                : interceptor.intercept(new ToSession(routed, session, envelope));
    }

    /**
     * Offers a snapshot to the node.
     *
     * @param data data of a known size, which is closed when the stage completes
     * @param inline whether the data belongs in the message's {@code snapshot.data}
     * @return a stage that completes when the node has accepted the snapshot
     */
    CompletionStage<Void> offer(Session session, Envelope snapshot, SnapshotSource data, boolean inline) {
        RoutedMessage routed = observe(snapshot);
        Optional<Interceptor.Rejection> rejection = Optional.ofNullable(interceptor)
                .flatMap(present -> present.interceptSnapshot(routed, Direction.INBOUND));
        if (rejection.isPresent()) {
            IO.close(data);
            return CompletableFuture.failedStage(new IOException(rejection.get().description()));
        }
        return session.offers().add(snapshot, data, inline);
    }

    /** Offers a MsgSnap that arrived as one message, so that the node receives all snapshots in the same way. */
    private CompletionStage<Void> offerFromMemory(Session session, Envelope envelope) {
        Envelope rest = new Envelope(envelope.peer(), envelope.group(), withoutData(envelope.message()));
        Quota.Charge messageCharge = snapshots.open();
        Quota.Charge dataCharge = snapshots.open();
        CompletionStage<Void> accepted;
        try {
            messageCharge.reserve(MessageSize.heapBytes(rest.message()));
            ByteString data = envelope.message().getSnapshot().getData();
            // Hundreds of snapshots can wait, so the free allowance does not apply. The data pins the whole message.
            dataCharge.reserve(
                    data.isEmpty()
                            ? 0
                            : Quota.FREE_BYTES + (long) envelope.message().getSerializedSize());
            accepted = offer(session, rest, new ChargedData(data, dataCharge), true);
        } catch (RuntimeException e) {
            accepted = CompletableFuture.failedStage(e);
        }
        return accepted.whenComplete((done, failure) -> {
            messageCharge.close();
            dataCharge.close();
            // A group's message has already been acknowledged, so its sender learns of the failure in this way.
            if (failure != null && rest.group() != Envelope.NO_GROUP) {
                transport.peers().reportBacklogFull(rest);
            }
        });
    }

    /** Returns a copy, because any field of the original may be a slice of the array that contains the data. */
    private static Message withoutData(Message snapshot) {
        if (snapshot.getSnapshot().getData().isEmpty()) {
            return snapshot;
        }
        Message.Builder rest = snapshot.toBuilder();
        rest.getSnapshotBuilder().clearData();
        try {
            return Messages.parse(rest.build().toByteString());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("cannot reparse a serialized message", e);
        }
    }

    private RoutedMessage observe(Envelope envelope) {
        peers.received(envelope);
        RoutedMessage routed = RoutedMessage.receivedBy(member, envelope);
        if (!instruments.isShared()) {
            instruments.tap().observe(routed);
            instruments.raft().observe(envelope.group(), envelope.peer().value(), member.value(), envelope.message());
        }
        return routed;
    }

    private final class ToSession extends NodeChain {

        private final Session session;
        private final Envelope envelope;

        ToSession(RoutedMessage routed, Session session, Envelope envelope) {
            super(transport.peers(), Direction.INBOUND, routed);
            this.session = session;
            this.envelope = envelope;
        }

        @Override
        public CompletionStage<Void> proceed() {
            return session.deliver(envelope);
        }

        /** A session that has ended discards the message. */
        @Override
        public Supplier<CompletionStage<Void>> defer() {
            return () -> session.deliver(envelope);
        }
    }
}
