package dev.rafthttp.internal.server;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.internal.jetty.MinDataRate;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.SnapshotReceipt;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.server.connector.ConnectionLimiter;
import dev.rafthttp.internal.server.connector.SnapshotSlots;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.SnapshotReceiver;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code POST /raft/snapshot}: takes one message with its data, and responds when the snapshot data is stored and Raft
 * has taken the message; etcd's {@code snapshotHandler}. Holds a thread while the snapshot data arrives, and none while Raft
 * takes the message.
 */
final class SnapshotServlet extends HttpServlet {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotServlet.class);

    private final transient PeerEnvironment environment;
    private final transient ClusterGuard guard;
    private final transient SnapshotReceiver receiver;
    private final transient SnapshotSlots slots;

    SnapshotServlet(PeerEnvironment environment, ClusterGuard guard, SnapshotReceiver receiver) {
        this.environment = environment;
        this.guard = guard;
        this.receiver = receiver;
        this.slots = new SnapshotSlots(environment.scheduler()::nanoTime);
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
        try {
            if (!request.getMethod().equals("POST")) {
                response.setHeader("Allow", "POST");
                throw new RefusedException(Refusal.METHOD_NOT_ALLOWED, "snapshots are posted");
            }
            response.setHeader(
                    Protocol.CLUSTER_ID, environment.config().clusterId().toString());
            guard.checkCluster(request);
            Optional<Peer> sender = guard.postSender(request);
            if (sender.isPresent()) {
                guard.checkConnectionLimit(sender.get(), request);
            }
            ClusterGuard.checkNotEncoded(request);
            CompletionStage<Void> taken = receive(request, sender);
            AsyncContext exchange = Exchanges.open(request);
            taken.whenComplete((done, failure) -> respond(exchange, failure));
        } catch (RefusedException e) {
            if (e.refusal() == Refusal.SNAPSHOT_NO_MESSAGE) {
                ConnectionLimiter.unusable(Exchanges.metaData(request));
            }
            new RefusedBody(environment, guard).refusePost(request, e);
        }
    }

    private void respond(AsyncContext exchange, @Nullable Throwable failure) {
        if (failure == null) {
            ((HttpServletResponse) exchange.getResponse()).setStatus(HttpServletResponse.SC_NO_CONTENT);
            Exchanges.complete(exchange);
        } else {
            guard.refuse(exchange, refusalFor(Failures.cause(failure)));
        }
    }

    /** Takes the snapshot data, and gives the message to Raft. */
    private CompletionStage<Void> receive(HttpServletRequest request, Optional<Peer> sender)
            throws RefusedException, IOException {
        Optional<MemberId> peer = sender.map(Peer::id);
        Optional<String> noSlot = slots.take(peer);
        if (noSlot.isPresent()) {
            throw new RefusedException(Refusal.SNAPSHOTS_TOO_MANY, noSlot.get());
        }
        MemoryBudget.Charge charge = guard.charge(sender);
        try {
            CompletionStage<Void> taken = receive(newBody(request), charge, sender, request);
            return taken.whenComplete((done, failure) -> charge.close());
        } catch (Throwable e) {
            charge.close();
            throw e;
        } finally {
            slots.free(peer);
        }
    }

    private SnapshotBody newBody(HttpServletRequest request) throws IOException {
        return new SnapshotBody(
                request.getInputStream(),
                new MinDataRate(environment.config().access(), environment.scheduler()::nanoTime));
    }

    private CompletionStage<Void> receive(
            SnapshotBody body, MemoryBudget.Charge charge, Optional<Peer> sender, HttpServletRequest request)
            throws RefusedException {
        Message message = body.readMessage(environment.config().maxPostBytes(), charge);
        SnapshotReceipt receipt = begin(message, guard.checkSnapshot(message, sender, request));
        receipt.meter().setTotal(request.getContentLengthLong());
        body.reportTo(receipt.meter()::add);
        // The sender may be removed or move while its data arrives.
        body.checkAtEnd(() -> guard.checkSnapshot(message, sender, request));
        CompletionStage<Void> taken;
        try {
            taken = take(message, body);
        } catch (RefusedException e) {
            receipt.failed(body.bytes());
            throw e;
        }
        return taken.whenComplete((done, failure) -> {
            if (failure == null) {
                receipt.taken(body.bytes());
            } else {
                FatalErrors.report(Failures.cause(failure));
                receipt.failed(body.bytes());
            }
        });
    }

    private static SnapshotReceipt begin(Message message, Peer peer) throws RefusedException {
        LOG.info(
                "receiving the snapshot of term {} and index {} from member {}",
                message.getSnapshot().getMetadata().getTerm(),
                message.getSnapshot().getMetadata().getIndex(),
                Long.toHexString(message.getFrom()));
        try {
            peer.acceptSnapshot(message);
            SnapshotMetadata metadata = message.getSnapshot().getMetadata();
            return peer.receivingSnapshot(Envelope.NO_GROUP, metadata.getTerm(), metadata.getIndex());
        } catch (PeerUnreachableException paused) {
            throw notProcessed(paused);
        }
    }

    private CompletionStage<Void> take(Message message, SnapshotBody body) throws RefusedException {
        try {
            CompletionStage<Void> taken = receiver.receive(message, body);
            body.finish();
            return taken;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw notProcessed(e);
        } catch (Exception e) {
            // In a relay the cause is the outcome at the other end.
            throw refusalFor(Failures.cause(e));
        } catch (Error e) {
            FatalErrors.report(e);
            throw notProcessed(e);
        }
    }

    private static RefusedException refusalFor(Throwable cause) {
        String words = String.valueOf(cause.getMessage());
        Refusal refusal = Refusal.ofSnapshot(cause);
        return switch (refusal) {
            case SNAPSHOT_NOT_SAVED ->
                new RefusedException(refusal, "its data was not stored: " + cause.getCause(), words, cause);
            case SNAPSHOT_NOT_PROCESSED -> notProcessed(cause);
            case SNAPSHOT_CLOSING -> new RefusedException(refusal, "Raft is closing: " + words, cause);
            default -> new RefusedException(refusal, words, cause);
        };
    }

    private static RefusedException notProcessed(Throwable cause) {
        return new RefusedException(
                Refusal.SNAPSHOT_NOT_PROCESSED,
                "its snapshot was not taken: " + cause,
                String.valueOf(cause.getMessage()),
                cause);
    }

    @Override
    public String toString() {
        return "receiver of snapshots, " + slots;
    }
}
