package dev.rafthttp.internal.server;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.http.ConnectionWatch;
import dev.rafthttp.internal.http.UnauthenticatedExecutor;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.server.connector.SnapshotSlots;
import dev.rafthttp.internal.snapshot.receive.StagedSnapshot;
import dev.rafthttp.internal.snapshot.receive.Uploads;
import dev.rafthttp.internal.stats.SnapshotMeter;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code POST /raft/snapshot}, responding once the data is stored and Raft accepts the message. Corresponds to
 * etcd's {@code snapshotHandler}. Blocks a thread while reading the data, but not while waiting for Raft. A sender
 * that disconnects during that wait abandons the snapshot.
 */
final class SnapshotServlet extends HttpServlet {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotServlet.class);

    private final transient PeerEnvironment environment;
    private final transient Admission admission;
    private final transient Rejections rejections;
    private final transient Optional<Uploads> uploads;
    private final transient SnapshotSlots slots = new SnapshotSlots();

    SnapshotServlet(
            PeerEnvironment environment, Admission admission, Rejections rejections, Optional<Uploads> uploads) {
        this.environment = environment;
        this.admission = admission;
        this.rejections = rejections;
        this.uploads = uploads;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
        try {
            Reception reception = new Reception(admission.admitPost(request, response), request);
            CompletionStage<Void> delivery = reception.run();
            AsyncContext exchange = Exchanges.open(request);
            ConnectionMetaData connection = Exchanges.metaData(request);
            EndPoint endPoint = connection.getConnection().getEndPoint();
            ConnectionWatch watch = new ConnectionWatch(endPoint, () -> {
                reception.senderGone.complete(null);
                endPoint.close();
            });
            if (!delivery.toCompletableFuture().isDone()
                    && connection.getHttpVersion().getVersion() < HttpVersion.HTTP_2.getVersion()) {
                // The watch discards input, so the connection cannot be reused.
                response.setHeader("Connection", "close");
                watch.start();
            }
            delivery.whenComplete((done, failure) -> {
                watch.stop();
                respond(exchange, failure);
            });
        } catch (RejectedException e) {
            rejections.rejectPost(request, e.rejection());
        }
    }

    private void respond(AsyncContext exchange, @Nullable Throwable failure) {
        if (failure == null) {
            Exchanges.respond(exchange, HttpServletResponse.SC_NO_CONTENT);
        } else {
            FatalErrors.report(Failures.cause(failure));
            rejections.reject(exchange, rejectionFor(Failures.cause(failure)));
        }
    }

    /** One request, and the resources that it holds until Raft has responded. */
    private final class Reception {
        private final AdmittedPost post;
        private final HttpServletRequest request;
        private final CompletableFuture<Void> senderGone = new CompletableFuture<>();

        /** Run in reverse order when the request ends, with its failure or null. */
        private final Deque<Consumer<@Nullable Throwable>> cleanups = new ArrayDeque<>();

        Reception(AdmittedPost post, HttpServletRequest request) {
            this.post = post;
            this.request = request;
        }

        /** Stores the snapshot data and delivers the message to Raft. */
        CompletionStage<Void> run() throws IOException {
            try {
                return receive().whenComplete((done, failure) -> end(failure));
            } catch (Throwable e) {
                end(e);
                throw e;
            }
        }

        private void end(@Nullable Throwable failure) {
            cleanups.forEach(cleanup -> cleanup.accept(failure == null ? null : Failures.cause(failure)));
        }

        private CompletionStage<Void> receive() throws IOException {
            acquireSlot();
            Quota.Charge charge = post.quota().open();
            cleanups.push(failure -> charge.close());
            SnapshotBody body = new SnapshotBody(
                    request.getInputStream(),
                    new MinDataRate(environment.config().access(), environment.scheduler()::nanoTime));
            Message message = body.readMessage(environment.config().maxMessageBytes(), charge);
            Peer peer = admission.admitSnapshot(post, message, request);
            Envelope snapshot = new Envelope(peer.id(), Envelope.NO_GROUP, message);
            checkStorable(peer, snapshot);

            SnapshotMeter meter = begin(message, peer);
            cleanups.push(failure -> meter.end(Optional.ofNullable(failure).map(Failures::brief)));
            meter.setMessage(message);
            meter.setTotal(request.getContentLengthLong());
            body.reportTo(meter::add);
            StagedSnapshot staged = store(body);

            // Validate the sender again, because it may have been removed or updated while the data was being read.
            admission.checkSnapshot(post, message, request);
            peer.posts().countReceived(snapshot);
            return staged.deliver(peer.posts(), post.attachment(), snapshot, false);
        }

        /** Holds a slot until the message is delivered, because a request that waits for Raft keeps its input buffer. */
        private void acquireSlot() throws RejectedException {
            Optional<MemberId> peer = post.sender().map(Peer::id);
            Optional<String> noSlot = slots.acquire(peer);
            if (noSlot.isPresent()) {
                throw new RejectedException(RejectionReason.SNAPSHOTS_TOO_MANY, noSlot.get());
            }
            cleanups.push(failure -> slots.release(peer));
            // Reading blocks. From here on, the slots limit the threads, also for requests that name no sender.
            UnauthenticatedExecutor.releaseCurrentThread();
        }

        private void checkStorable(Peer peer, Envelope snapshot) throws RejectedException {
            if (peer.dialect() == Dialect.PUSH && environment.config().checksums() == Checksums.ON) {
                throw notSaved(new IOException("checksums require a resumable upload"));
            }
            if (uploads.isEmpty()) {
                throw notSaved(new IOException("no snapshot receiver is configured"));
            }
            RaftNode node = post.attachment().node();
            PeerException error =
                    node == null ? null : node.snapshotRejection(peer.id()).orElse(null);
            if (node != null && error != null) {
                node.snapshotAborted(snapshot, error);
                throw new RejectedException(Rejection.abort(error), error);
            }
        }

        private StagedSnapshot store(SnapshotBody body) throws RejectedException {
            try {
                StagedSnapshot staged = uploads.orElseThrow().stage();
                cleanups.push(failure -> staged.discard());
                senderGone.thenRun(staged::abandon);
                staged.write(body, Math.max(0, request.getContentLengthLong() - body.bytes()), environment.executor());
                return staged;
            } catch (IOException e) {
                // WIRE: etcd has one status for every failure to store the data, including a lack of space.
                throw notSaved(e);
            }
        }
    }

    private static SnapshotMeter begin(Message message, Peer peer) {
        LOG.info(
                "receiving snapshot (term {}, index {}) from member {}",
                message.getSnapshot().getMetadata().getTerm(),
                message.getSnapshot().getMetadata().getIndex(),
                Long.toHexString(message.getFrom()));
        SnapshotMetadata metadata = message.getSnapshot().getMetadata();
        return peer.stats()
                .newSnapshotMeter(Direction.INBOUND, Envelope.NO_GROUP, metadata.getTerm(), metadata.getIndex());
    }

    private static RejectedException notSaved(Throwable cause) {
        return new RejectedException(
                Rejection.of(
                        RejectionReason.SNAPSHOT_NOT_SAVED,
                        "failed to store snapshot data: " + Failures.brief(cause),
                        String.valueOf(cause.getMessage())),
                cause);
    }

    private static Rejection rejectionFor(Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        if (cause instanceof RejectedException rejected) {
            return rejected.rejection().isRelayed()
                    ? rejected.rejection()
                    : notSaved(cause).rejection();
        }
        RejectionReason reason = RejectionReason.ofSnapshot(cause);
        return switch (reason) {
            case SNAPSHOT_NOT_PROCESSED ->
                Rejection.of(reason, "failed to process snapshot: " + Failures.brief(cause), message);
            case SNAPSHOT_CLOSING -> Rejection.of(reason, "Raft is closing: " + message);
            default -> Rejection.of(reason, message);
        };
    }
}
