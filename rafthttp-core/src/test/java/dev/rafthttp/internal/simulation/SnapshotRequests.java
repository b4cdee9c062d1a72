package dev.rafthttp.internal.simulation;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.TestSnapshots;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.receive.RequestId;
import dev.rafthttp.internal.peer.send.Poster;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.internal.snapshot.UploadRequest.PartData;
import dev.rafthttp.internal.snapshot.receive.Uploads;
import dev.rafthttp.internal.snapshot.send.BodyWriter;
import dev.rafthttp.internal.snapshot.send.SnapshotClient;
import dev.rafthttp.internal.snapshot.send.SnapshotClient.Part;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Simulates the snapshot requests to one peer, in place of the HTTP client and server modules. Injects network and
 * proxy faults.
 */
final class SnapshotRequests implements SnapshotClient {

    private final World world;
    private final Network network;
    private final Member client;
    private final MemberId server;

    /** Body size limit of a simulated proxy. */
    private final int maxBodyBytes;

    SnapshotRequests(World world, Network network, Member client, MemberId server) {
        this.world = world;
        this.network = network;
        this.client = client;
        this.server = server;
        this.maxBodyBytes = world.chance(2) ? 16 << 10 : Integer.MAX_VALUE;
    }

    @Override
    public boolean isRunning() {
        return client.isRunning();
    }

    @Override
    public Cancellable request(URI url, UploadRequest request, Outcome outcome) {
        return new Exchange(request, outcome);
    }

    private boolean isFault(int oneIn) {
        return network.losesPosts() && world.chance(oneIn);
    }

    private final class Exchange implements Cancellable {
        private final Outcome outcome;
        private final Socket near;
        private boolean isDone;
        private boolean isCorrupted;
        private boolean isResponded;
        private final RequestId id = client.nextRequest();

        Exchange(UploadRequest request, Outcome outcome) {
            this.outcome = outcome;
            near = network.connect(client, server, far -> open(far, request));
            near.onClose(cause -> end(() -> outcome.failed(0, PeerException.unreachable("no response: " + cause))));
            // Inject fewer faults into part requests, because they are far more frequent than other requests.
            if (isFault(request instanceof Part ? 40 : 6)) {
                world.after(world.random.nextLong(5 * World.MILLIS), near::reset);
            }
        }

        private void end(Runnable notification) {
            if (!isDone) {
                isDone = true;
                notification.run();
            }
        }

        @Override
        public void cancel() {
            end(() -> outcome.failed(0, PeerException.unreachable("aborted")));
            near.close(new IOException("aborted"));
        }

        /** Collects a part's body, like a proxy that buffers requests. */
        private void open(Socket far, UploadRequest request) {
            if (!(request instanceof Part part)) {
                pass(far, request);
                return;
            }
            ByteArrayOutputStream body = new ByteArrayOutputStream();
            // Copy each piece late, to detect a sender that reuses its buffer too early.
            BodyWriter.Sink sink = (piece, isLast, then) -> client.host.execute(() -> {
                body.writeBytes(ByteString.copyFrom(piece).toByteArray());
                then.run();
                if (isLast) {
                    long length = part.body().length();
                    world.require(length < 0 || length == body.size(), () -> "wrong Content-Length " + length);
                    near.send(() -> pass(far, damage(part, body.toByteArray())));
                }
            });
            client.host.execute(() -> part.body().writeTo(sink));
        }

        private void pass(Socket far, UploadRequest request) {
            if (request instanceof PartData part && part.bytes().remaining() > maxBodyBytes) {
                far.send(() -> end(() -> outcome.failed(413, new FrameTooLargeException("413"))));
            } else if (!isFault(40)) {
                serve(far, request);
            } else {
                // Fail the request at the sender. The receiver either never sees the request or receives it out of
                // order.
                far.close(new IOException("bad gateway"));
                if (world.chance(2)) {
                    far.owner.host.schedule(() -> serve(far, request), world.random.nextLong(100 * World.MILLIS));
                }
            }
        }

        /** Sometimes flips a bit, truncates the body, or replaces it with valid blocks of other content. */
        private PartData damage(Part part, byte[] body) {
            ByteBuffer bytes = ByteBuffer.wrap(body);
            isCorrupted = isFault(10);
            if (isCorrupted) {
                switch (world.random.nextInt(3)) {
                    case 0 -> world.flipBit(body);
                    case 1 -> bytes.limit(world.random.nextInt(body.length));
                    default -> {
                        byte[] other = new byte[(int) (part.body().position() - part.offset())];
                        bytes = ByteBuffer.wrap(TestSnapshots.partBody(other));
                    }
                }
            }
            return new PartData(part.id(), part.offset(), 0, bytes, true);
        }

        private void serve(Socket far, UploadRequest request) {
            network.pass(
                    far,
                    new ReplayingProxy.Exchange(
                            client.id,
                            id,
                            null,
                            (member, send) -> handle(member, request, send),
                            cause -> end(() -> outcome.failed(0, cause))));
        }

        private void handle(Member member, UploadRequest request, Consumer<Runnable> send) {
            Uploads uploads = member.uploads;
            Peer sender = member.peer(client.id);
            if (uploads == null) {
                send.accept(() -> end(() -> outcome.unsupported(true, PeerException.unreachable("404"))));
            } else if (sender == null) {
                respond(send, Rejection.explained(RejectionReason.SENDER_NOT_FOUND, "not a peer"));
            } else {
                member.heldRequests++;
                uploads.handle(sender, request, response -> {
                    member.heldRequests--;
                    respond(send, response);
                });
            }
        }

        private void respond(Consumer<Runnable> send, UploadResponse response) {
            world.require(!isResponded, () -> "duplicate response: " + response);
            isResponded = true;
            send.accept(() -> end(() -> {
                if (response instanceof Rejection rejected) {
                    RejectionReason reason = rejected.reason();
                    world.require(
                            reason != RejectionReason.INVALID_UPLOAD
                                    && (isCorrupted || reason != RejectionReason.CHECKSUM_MISMATCH),
                            () -> "sender caused an unexpected rejection: " + rejected);
                    outcome.rejected(reason, PeerException.unreachable(reason.text()));
                } else {
                    outcome.responded(response);
                }
            }));
        }
    }

    /** A stub for etcd's single-request snapshot transfer. The real implementation is in other modules. */
    @Override
    public void post(URI url, BodyWriter body, Poster.Outcome outcome) {
        outcome.abortable(outcome::failed);
        client.host.schedule(
                () -> outcome.failed(new IOException("the single post has ended")),
                world.random.nextLong(200 * World.MILLIS));
    }
}
