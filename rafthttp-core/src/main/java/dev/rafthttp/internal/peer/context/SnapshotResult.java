package dev.rafthttp.internal.peer.context;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Connects the sender of a MsgSnap that is queued like any other message with the lane that writes it.
 *
 * @param onProgress called while the message is posted. A stream reports no progress
 * @param outcome completes when the peer has accepted the message, or fails with a {@link RaftTransportException}. If
 *     the sender fails it first, the post is aborted
 */
public record SnapshotResult(Consumer<SnapshotProgress> onProgress, CompletableFuture<Void> outcome) {}
