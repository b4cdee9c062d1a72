package dev.rafthttp.internal.snapshot;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.peer.SnapshotDelivery;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import dev.rafthttp.raftpb.Message;
import java.net.URI;

/** Makes the HTTP requests for the snapshots to one peer. Any thread; no method blocks. */
public interface SnapshotClient {
    /** Whether the transport has been started, and not closed. */
    boolean isRunning();

    /**
     * Starts a request of an upload.
     *
     * @param outcome told once, on any thread
     * @return aborts the request
     */
    Cancellable request(URI url, UploadRequest request, Outcome outcome);

    /** Prepares etcd's single {@code POST /raft/snapshot}. */
    SnapshotTransfer post(
            Message message, SourceReader data, SnapshotDelivery delivery, SnapshotScheduler.Share pacing);

    /** How a request ended. */
    interface Outcome {
        /** The response is not {@link UploadResponse.Refused}. */
        void responded(UploadResponse response);

        /** The peer itself has refused the request. */
        void refused(Refusal refusal, RaftTransportException cause);

        /** Whoever is at the URL does not know the path or the method. */
        void unsupported(RaftTransportException cause);

        /** No response came from the peer. With {@link FrameTooLargeException}, a proxy limits the size of bodies. */
        void failed(RaftTransportException cause);
    }
}
