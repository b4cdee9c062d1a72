package dev.rafthttp.internal.snapshot;

import dev.rafthttp.internal.memory.CompressionContexts;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.SnapshotDelivery;
import dev.rafthttp.internal.snapshot.UploadRequest.Part;
import dev.rafthttp.internal.snapshot.UploadResponse.Accepted;
import dev.rafthttp.spi.Compression;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Sends the parts for one accepted offer, after verifying the receiver's stored bytes against the local data. A new
 * instance is created whenever the upload resumes. The upload's executor owns the state.
 */
final class PartSender {
    enum Result {
        IN_PROGRESS,
        /** The receiver has all of the content. */
        STORED,
        /** The receiver's stored bytes differ from the local data. */
        MISMATCH,
        /** The receiver needs earlier bytes that the source cannot provide again. */
        CANNOT_REWIND
    }

    private enum State {
        VERIFYING,
        SENDING,
        /** The next part is waiting for the rate limit. */
        THROTTLED
    }

    private final Accepted accepted;
    private final UploadBuffer buffer;
    private final UploadWindow window;
    private final SnapshotScheduler.Share pacing;
    private final UploadRequests requests;
    private final SnapshotDelivery delivery;
    private final @Nullable PartCompressor compressor;

    private State state = State.VERIFYING;
    private long nextOffset;

    PartSender(
            PeerEnvironment environment,
            Accepted accepted,
            UploadBuffer buffer,
            UploadWindow window,
            SnapshotScheduler.Share pacing,
            UploadRequests requests,
            SnapshotDelivery delivery) {
        this.accepted = accepted;
        this.buffer = buffer;
        this.window = window;
        this.pacing = pacing;
        this.requests = requests;
        this.delivery = delivery;
        this.nextOffset = accepted.offset();
        CompressionContexts contexts = environment.memory().compressionContexts();
        Optional<Compression> agreed = environment
                .config()
                .compression()
                .filter(own -> accepted.encodings().contains(own.name()) && contexts.isAvailable())
                .map(contexts::counted);
        this.compressor = agreed.isPresent() ? new PartCompressor(agreed.get(), environment.scheduler()) : null;
        window.limitParts(accepted.maxPartBytes());
        delivery.negotiated(true, agreed.map(Compression::name));
    }

    String id() {
        return accepted.id();
    }

    /** Sends as many parts as the buffer, the window and the rate limit allow. Call after every event. */
    Result advance() {
        if (state == State.VERIFYING) {
            if (!buffer.seek(nextOffset)) {
                return Result.CANNOT_REWIND;
            }
            if (nextOffset < buffer.start() || nextOffset > buffer.end()) {
                return nextOffset > buffer.end() && buffer.isAllRead() ? Result.MISMATCH : Result.IN_PROGRESS;
            }
            if (!buffer.digestBefore(nextOffset).equals(accepted.sha256())) {
                return Result.MISMATCH;
            }
            buffer.release(nextOffset);
            delivery.meter().resumed(nextOffset);
            state = State.SENDING;
        }
        for (int bytes = nextPartBytes(); bytes > 0; bytes = nextPartBytes()) {
            sendAtRate(bytes);
        }
        return buffer.isAllRead() && buffer.start() == buffer.end() ? Result.STORED : Result.IN_PROGRESS;
    }

    /** Returns the size of the next part, or 0 if no part may be sent now. */
    private int nextPartBytes() {
        if (state != State.SENDING || !window.allows(requests.inFlight(), nextOffset - buffer.start())) {
            return 0;
        }
        int wanted = pacing.pieceBytes(window.partBytes(), 2 * window.roundTripNanos() / UploadRequest.MAX_PARTS);
        long available = buffer.end() - nextOffset;
        // As in Nagle's algorithm, delay an undersized part until no other part is in flight.
        boolean waits = available < wanted && !buffer.isAllRead() && requests.inFlight() > 0;
        return waits ? 0 : (int) Math.min(wanted, available);
    }

    private void sendAtRate(int bytes) {
        long delay = pacing.reserve(bytes);
        if (delay == 0) {
            send(bytes);
        } else {
            state = State.THROTTLED;
            requests.schedule(delay, () -> send(bytes));
        }
    }

    private void send(int bytes) {
        long end = nextOffset + bytes;
        List<ByteBuffer> content = buffer.slice(nextOffset, end);
        Part part =
                compressor == null ? Part.of(id(), nextOffset, content) : compressor.partOf(id(), nextOffset, content);
        if (compressor != null) {
            delivery.compressed(bytes, part.bytes());
            pacing.refund(bytes - part.bytes());
        }
        delivery.wrote(part.bytes());
        state = State.SENDING;
        nextOffset = end;
        requests.send(part, (response, nanos) -> {
            window.confirmed(bytes, nanos);
            // The receiver appends parts in order, so this response also confirms all earlier parts.
            long stored = Math.max(buffer.start(), end);
            delivery.meter().add(stored - buffer.start());
            buffer.release(stored);
        });
    }

    void close() {
        if (compressor != null) {
            compressor.close();
        }
    }
}
