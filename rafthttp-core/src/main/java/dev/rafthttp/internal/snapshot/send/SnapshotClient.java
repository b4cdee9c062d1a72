package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.peer.send.Poster;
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

    /** Starts a {@code POST /raft/snapshot}, etcd's single request. Closes the body when the request ends. */
    void post(URI url, BodyWriter body, Poster.Outcome outcome);

    /** The sender's request for the part of the content that starts at {@code offset}. */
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
