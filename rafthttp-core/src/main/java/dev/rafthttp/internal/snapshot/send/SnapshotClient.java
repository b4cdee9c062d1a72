package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.snapshot.UploadRequest;
import java.net.URI;

/** Sends the HTTP requests for snapshots to one peer. Thread-safe; no method blocks. */
public interface SnapshotClient {
    /** Returns whether the transport is started and not closed. */
    boolean isRunning();

    /**
     * Starts an upload request.
     *
     * @param outcome notified once, on any thread
     * @return a handle that aborts the request
     */
    Cancellable request(URI url, UploadRequest request, Outcome outcome);

    /** Prepares a transfer that sends the snapshot in a single {@code POST /raft/snapshot} request, as etcd does. */
    SnapshotTransfer post(BodyWriter body, SnapshotDelivery delivery);

    /** A range of the content that starts at {@code offset}, as the sender sees it. */
    record Part(String id, long offset, BodyWriter body) implements UploadRequest.ToUpload {}

    /** Receives the outcome of a request. */
    interface Outcome {
        /** Called with any response other than a rejection. */
        void responded(UploadResponse response);

        /** Called if the peer, rather than a proxy, rejected the request. */
        void rejected(RejectionReason rejection, RaftTransportException cause);

        /**
         * Called if the server does not support the path or method.
         *
         * @param isFromPeer false if the response does not name this cluster, and may be a proxy's
         */
        void unsupported(boolean isFromPeer, RaftTransportException cause);

        /**
         * Called if the peer did not respond.
         *
         * @param status the status of a proxy's response, or 0 if there was none
         */
        void failed(int status, RaftTransportException cause);
    }
}
