package dev.rafthttp;

import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Carries Raft messages between the local member and its peers; etcd's {@code rafthttp.Transporter}.
 *
 * <p>Thread-safe. Peers may be added before {@link #start}, but are not dialed until then. Applications should not
 * implement this interface, because minor releases may add methods.
 */
public interface RaftTransport extends AutoCloseable {
    /**
     * The lowest valid snapshot rate limit, in bytes per second. A slower transfer could fall below the minimum data
     * rate that the receiver enforces for request bodies.
     */
    int MIN_SNAPSHOT_RATE = 32 << 10;

    /**
     * Starts listening on the configured addresses and dialing the peers.
     *
     * @throws java.io.UncheckedIOException if an address cannot be bound. The transport is then closed
     * @throws IllegalStateException if the transport was already started or closed
     */
    void start();

    /**
     * Sends a message without blocking or throwing. A message that cannot be queued is dropped and counted. The drop is
     * reported through {@link RaftCallback#reportDropped} if the message belongs to a group and there is no outage, and
     * otherwise through {@link RaftCallback#reportUnreachable}.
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
     * addressed to ID 0 or to the local member is dropped and counted.
     */
    void send(Message message);

    /** Sends ungrouped messages like {@link #sendAll}. Each message is sent to the member in its {@code to} field. */
    void send(List<Message> messages);

    /**
     * Sends messages in order like {@link #send(Envelope)}, but flushes each lane only after all messages are queued,
     * so that small messages share a write. If the list exceeds a queue's capacity, the queue is flushed early,
     * provided that the lane is idle and the socket accepts data immediately. Messages that still do not fit are
     * dropped.
     */
    void sendAll(List<Envelope> envelopes);

    /**
     * Sends a MsgSnap and streams its data on dedicated connections; etcd's {@code SendSnapshot}. Does not block. Each
     * group sends one snapshot at a time to a peer, subject to the {@linkplain #setSnapshotRate rate limit}, and queues
     * the others. The peer receives the message in {@link RaftCallback#processSnapshot}.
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
     * Limits the combined rate of all outbound snapshots. Applies immediately, including to transfers in progress.
     *
     * @param bytesPerSecond at least {@link #MIN_SNAPSHOT_RATE}, or 0 for no limit
     * @throws IllegalArgumentException if the rate is out of range
     */
    void setSnapshotRate(long bytesPerSecond);

    /** Returns the snapshot rate limit in bytes per second, or 0 if there is none. */
    long snapshotRate();

    /**
     * Replaces the set of peers. Call it with the complete membership whenever Raft applies a configuration change or a
     * snapshot. New members are added, changed URLs are updated, and unlisted peers are removed. Unchanged peers keep
     * their connections, and unlisted remotes are not affected.
     *
     * <p>Unlike {@link #removePeer}, this method does not prevent a former peer from reconnecting as a remote, because
     * a member that is catching up may apply a membership that predates the current leader. Use {@link
     * RaftCallback#isIdRemoved} to reject removed members.
     *
     * <p>Known members keep their dialect, and new ones use the builder's. Must not be called concurrently with other
     * methods that add or remove peers. Has no effect after {@link #close}.
     *
     * @param members the peer URLs of each member. An entry for the local member is ignored
     * @throws IllegalArgumentException if {@link #addPeer} would reject an entry. The peers are then unchanged
     */
    void setPeers(Map<MemberId, List<URI>> members);

    /**
     * Adds a peer with the builder's dialect and starts dialing it. Does nothing if the peer exists, even with
     * different URLs; use {@link #setPeers} or {@link #updatePeer} to change them.
     *
     * @param urls the peer's URLs of the form {@code http(s)://host:port}, which are tried in turn
     * @throws IllegalArgumentException if {@code urls} is empty or contains an invalid URL, or if {@code id} is the
     *     local member
     */
    void addPeer(MemberId id, List<URI> urls);

    /**
     * Adds a peer with the given dialect and starts dialing it. Otherwise behaves like {@link #addPeer(MemberId,
     * List)}.
     *
     * @param dialect determines which member dials the streams. If the two members disagree, no stream opens, and the
     *     log and the status name both dialects
     * @throws IllegalArgumentException if {@code urls} is empty or contains an invalid URL, if {@code id} is the local
     *     member, or if the dialect is {@link Dialect#ETCD} and checksums are {@link Checksums#ON}
     */
    void addPeer(MemberId id, List<URI> urls, Dialect dialect);

    /**
     * Replaces a peer's URLs. Closes streams and snapshot transfers to URLs that are no longer listed, and inbound
     * streams whose certificate does not match the new URLs. The same URLs, in any order, close nothing.
     *
     * @throws IllegalArgumentException if the peer is unknown, or if {@code urls} is empty or contains an invalid URL
     */
    void updatePeer(MemberId id, List<URI> urls);

    /**
     * Removes a peer or remote and closes its streams in both directions. The default remote policy then rejects
     * requests from the member until it is added again.
     */
    void removePeer(MemberId id);

    /**
     * Adds a member that is not a peer yet but needs messages to catch up; etcd's {@code AddRemote}. A remote is not
     * probed, and is dialed only when there is a message for it. Does nothing if the member is already a peer or
     * remote. Adding the member as a peer keeps its streams if the URLs and the dialect are the same.
     *
     * <p>The remote has the builder's {@code peerDialect}. Add a member with the other dialect as a peer instead.
     *
     * @throws IllegalArgumentException under the same conditions as {@link #addPeer}
     */
    void addRemote(MemberId id, List<URI> urls);

    /** Returns the time when a peer became active, or empty if the peer is inactive or unknown. */
    Optional<Instant> activeSince(MemberId id);

    /** Returns the number of active peers. */
    int activePeers();

    /** Returns the current status of the transport and its peers. */
    TransportStatus status();

    /**
     * Closes all streams and releases all threads, sockets and buffers within the close timeout. Queued messages are
     * dropped and counted. Idempotent. An interrupt does not shorten the wait, and the interrupt flag is preserved.
     *
     * <p>Callbacks and listeners may call this method. On a transport thread it starts the shutdown and returns
     * immediately, so a few more callbacks may follow.
     *
     * <p>After closing, {@link #send} drops and counts every message, and reports only snapshot results. A thread that
     * is still in a callback when the timeout expires exits when the callback returns.
     */
    @Override
    void close();
}
