package dev.rafthttp;

import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Carries Raft messages between the local member and its peers; etcd's {@code rafthttp.Transporter}.
 *
 * <p>A node that uses only this interface and {@link RaftCallback} runs in both forms: {@code JettyRaftTransport}
 * embeds the library, and {@code SidecarClient} connects to a sidecar. docs/guides/clients.md lists their differences.
 *
 * <p>Thread-safe. A test double may implement this interface, but may need changes after an upgrade, because minor
 * releases may add abstract methods. For that reason, production code should not implement it.
 */
public interface RaftTransport extends AutoCloseable {
    /**
     * Starts receiving, and connecting in the background. Does not wait for the peers or for a sidecar. Peers may be
     * set before this call.
     *
     * @throws java.io.UncheckedIOException if the library cannot bind an address. The transport is then closed
     * @throws IllegalStateException if the transport was already started or closed
     */
    void start();

    /**
     * Sends a message without blocking or throwing. A message that cannot be queued is dropped. The drop is reported
     * through {@link RaftCallback#reportDropped} if the message belongs to a group and there is no outage, and
     * otherwise through {@link RaftCallback#reportUnreachable}. The result of a MsgSnap is reported through {@link
     * RaftCallback#reportSnapshot}. It is subject to the snapshot rate limit, unless it belongs to a group.
     *
     * <p>Each message arrives unchanged and at most once. Messages from one thread to one peer and group arrive in
     * order if they have the same priority (urgent or bulk) and use the same {@link Lane}. Groups are not ordered
     * relative to each other, and share the streams fairly by bytes. The peer must enable groups to receive any group
     * other than {@link Envelope#NO_GROUP}.
     *
     * <p>There is no loopback. A message to the local member, or to any other member that is neither a peer nor a
     * remote, is dropped as {@link DropReason#UNKNOWN_PEER} without a call to {@code reportUnreachable}.
     */
    void send(Envelope envelope);

    /**
     * Sends an ungrouped message to the member in its {@code to} field, like {@link #send(Envelope)}. A message
     * addressed to ID 0 is dropped.
     */
    void send(Message message);

    /** Sends ungrouped messages like {@link #sendAll}. Each message is sent to the member in its {@code to} field. */
    void send(List<Message> messages);

    /**
     * Sends messages in order like {@link #send(Envelope)}. Prefer it for all messages of one Raft step, so that small
     * ones can share a write.
     */
    void sendAll(List<Envelope> envelopes);

    /**
     * Sends a MsgSnap and streams its data on dedicated connections; etcd's {@code SendSnapshot}. Does not block. Each
     * group sends one snapshot at a time to a peer, subject to the rate limit, and queues the others. The peer's {@link
     * dev.rafthttp.spi.SnapshotReceiver} stores the data, and passes the message to {@link
     * RaftCallback#processSnapshot}.
     *
     * <p>A {@link Dialect#PUSH} peer receives a checksummed upload, which resumes at the last stored byte after a
     * failure. The upload also resumes if the same data is sent again with the same term and index, even after a
     * restart. Other peers receive etcd's single request, which supports only {@link Envelope#NO_GROUP}.
     *
     * <p>The result is reported exactly once through {@link RaftCallback#reportSnapshot}. The snapshot fails if:
     *
     * <ul>
     *   <li>the peer is initially unreachable, rejects the snapshot, or makes no progress within the snapshot timeout;
     *   <li>the peer is unknown or removed;
     *   <li>8 snapshots of the group, or 4,096 in total, are already pending for the peer;
     *   <li>the data cannot be read, or the transport is closed.
     * </ul>
     *
     * @param snapshot a MsgSnap
     * @param data the snapshot data, such as {@code SnapshotSource.of(file)}. Closed before the stage completes
     * @return a stage that completes on a transport thread when the peer has stored the data and its Raft node has
     *     accepted the message, or fails with a {@link RaftTransportException}
     * @throws IllegalArgumentException if the message is not a MsgSnap, in which case {@code data} is not closed
     */
    CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data);

    /**
     * Replaces the set of peers, without blocking. Call it with the complete membership whenever Raft begins to use
     * another configuration: on apply in etcd's Raft, on append and truncation in the paper's, and after a snapshot in
     * both. It applies to all later messages. New members are added, changed URLs are updated, and unlisted peers are
     * disconnected. Unchanged peers keep their connections, and unlisted remotes are not affected. Messages that are
     * still queued to or from a disconnected peer are dropped.
     *
     * <p>A former peer may reconnect as a remote, because a member that is catching up may apply a membership that
     * predates the current leader. It is told to stop instead if {@link RaftCallback#isIdRemoved} returns true.
     *
     * <p>A known member keeps its dialect, and behind a sidecar its role and name. A new one is a voter with the
     * default dialect. Must not be called concurrently with other changes of the peers. Has no effect after {@link
     * #close}.
     *
     * @param members the peer URLs of each member, of the form {@code http(s)://host:port}, which are tried in turn.
     *     An entry for the local member is ignored
     * @throws IllegalArgumentException if a peer has no URL or an invalid one. The peers are then unchanged
     */
    void setPeers(Map<MemberId, List<URI>> members);

    /**
     * Disconnects, fails the snapshots in progress, and releases all threads, sockets and buffers, within a bounded
     * time. Idempotent. An interrupt does not shorten the wait, and the interrupt flag is preserved.
     *
     * <p>Messages that are queued for an open stream are written first, for at most 100 ms, or a second behind a
     * sidecar. The rest are dropped.
     *
     * <p>Callbacks and listeners may call this method. It does not wait for a call in progress on the {@code
     * callbackExecutor}, which may be shut down afterward. On a transport thread it may return before the shutdown is
     * complete, so a few more callbacks may follow.
     *
     * <p>Close the transport before you stop its {@code callbackExecutor}, or pass an {@code ExecutorService}. A plain
     * {@code Executor} cannot reveal that it has stopped, so this method would spend 5 s offering it the last reports.
     *
     * <p>After closing, {@link #send} drops every message, and reports only snapshot results. A thread that is still
     * in a callback exits when the callback returns.
     */
    @Override
    void close();
}
