package dev.rafthttp.sidecar.session;

import com.google.protobuf.ByteString;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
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
    private final Quota snapshots = new Quota(MemoryBudget.ofProcess(), "snapshots for the node", Long.MAX_VALUE);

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
        Message message = envelope.message();
        ByteString bytes = message.getSnapshot().getData();
        Message rest = bytes.isEmpty()
                ? message
                : message.toBuilder()
                        .setSnapshot(message.getSnapshot().toBuilder().clearData())
                        .build();
        Supplier<CompletionStage<Void>> offer = () ->
                offer(session, new Envelope(envelope.peer(), envelope.group(), rest), SnapshotSource.of(bytes), true);
        if (envelope.group() == Envelope.NO_GROUP) {
            return offer.get();
        }
        // A group's message has already been acknowledged, and the transport no longer charges for it.
        Quota.Charge charge = snapshots.open();
        return CompletableFuture.completedStage(message.getSerializedSize())
                .thenAccept(charge::reserve)
                .thenCompose(reserved -> offer.get())
                .whenComplete((accepted, failure) -> {
                    charge.close();
                    if (failure != null) {
                        transport.peers().reportBacklogFull(envelope);
                    }
                });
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
