package dev.rafthttp;

import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Carries Raft messages between this member and its peers; etcd's {@code rafthttp.Transporter}. It decides nothing
 * about Raft.
 *
 * <p> All methods may
 * be called from any thread. Peers can be added before {@link #start}, but are dialled only after it.
 */
public interface RaftTransport extends AutoCloseable {
    /** The lowest snapshot rate limit, in bytes per second. Each snapshot then still meets the minimum body rate. */
    int MIN_SNAPSHOT_RATE = 32 << 10;

    /**
     * Starts the transport: it listens, if it has an address, and dials its peers.
     *
     * @throws java.io.UncheckedIOException if the address cannot be bound. The transport is then closed
     * @throws IllegalStateException if the transport has already been started or closed
     */
    void start();

    /**
     * Sends one message. Neither blocks nor throws. A message that cannot be queued is dropped and counted. It is
     * reported with {@link RaftCallback#reportDropped} if it belongs to a group, and otherwise, or in an outage, with
     * {@link RaftCallback#reportUnreachable}.
     *
     * <p>Each message arrives at most once, and unchanged. The messages that one thread sends to one peer and group
     * arrive in order if they are of the same class (urgent or bulk) and use the same {@link Lane}. There is no order
     * between groups: they share the streams fairly by bytes. The peer must have groups enabled to receive any but
     * {@link Envelope#NO_GROUP}.
     */
    void send(Envelope envelope);

    /**
     * Sends a message of {@link Envelope#NO_GROUP} to the member in its {@code to} field, like {@link #send(Envelope)}.
     * ID 0 is handled like the local member: the message is dropped and counted.
     */
    void send(Message message);

    /** Sends messages of {@link Envelope#NO_GROUP} like {@link #sendAll}, addressed as in {@link #send(Message)}. */
    void send(List<Message> messages);

    /**
     * Sends messages in order, each as {@link #send(Envelope)} does, but queues all of them before it flushes each lane
     * once. Small messages to one peer therefore leave in one write per lane. A list that is longer than a queue is
     * written in parts, as far as the lane is idle and the socket takes them at once; the rest is dropped.
     */
    void sendAll(List<Envelope> envelopes);

    /**
     * Queues a message like {@link #send(Envelope)}, but may delay the write until {@link #flush}. Use this method
     * instead of {@link #sendAll} if you need the result of each message.
     *
     * @return false if the message was dropped. A queued message may still be dropped later
     */
    boolean enqueue(Envelope envelope);

    /** Starts writing the lane in which {@code envelope} was queued. Cheap if the lane is already flushed. */
    void flush(Envelope envelope);

    /**
     * Sends a snapshot with its data, on connections of its own; etcd's {@code SendSnapshot}. Does not block. A group
     * sends one snapshot at a time to a peer, within the {@linkplain #setSnapshotRate rate limit}; further ones wait.
     *
     * <p>To a peer of {@link Dialect#PUSH} it goes as a resumable upload: in parts with checksums, and after any
     * failure from the last byte that the peer has stored. That holds too if the same data is sent again later under
     * the same term and index, also by another process of this member. To any other peer it goes as etcd's single
     * request, which can carry only group 0.
     *
     * <p>The result is reported with {@link RaftCallback#reportSnapshot}, exactly once. The snapshot fails if:
     *
     * <ul>
     *   <li>the peer cannot be reached at first, rejects it, or makes no progress for the snapshot timeout;
     *   <li>the peer is unknown, paused or removed;
     *   <li>8 snapshots of the group, or 4,096 in all, are already queued or being sent to the peer;
     *   <li>the data cannot be read, or the transport is closed.
     * </ul>
     *
     * @param snapshot a MsgSnap
     * @param data such as {@code SnapshotSource.of(file)}
     * @return completed on one of the transport's threads when the peer has stored the data and its Raft has taken the
     *     message, or exceptionally with a {@link RaftTransportException}. In both cases {@code data} has been closed
     * @throws IllegalArgumentException if the message has another type. {@code data} is then not closed
     */
    CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data);

    /**
     * Uploads a MsgSnap whose {@code snapshot.data} field is too large for memory. Behaves like {@link #sendSnapshot},
     * but the peer needs an {@link dev.rafthttp.spi.InlineSnapshotReceiver}.
     *
     * @param snapshot the message without its data
     * @param data the contents of the {@code snapshot.data} field
     * @return completes with false if the peer does not support inline snapshots, in which case nothing was sent,
     *     counted or reported
     */
    CompletionStage<Boolean> sendInlineSnapshot(Envelope snapshot, SnapshotSource data);

    /**
     * Limits the bytes per second of all snapshots that this transport sends, together. It applies at once, also to those under way.
     *
     * @param bytesPerSecond 32 KiB or more; 0 for no limit
     * @throws IllegalArgumentException if it is out of that range
     */
    void setSnapshotRate(long bytesPerSecond);

    /** The present limit for snapshots in bytes per second; 0 if there is none. */
    long snapshotRate();

    /**
     * Replaces the set of peers. Call it with the complete membership whenever Raft applies a configuration change or a
     * snapshot. New members are added, changed URLs are updated, and unlisted peers are removed. Unchanged peers keep
     * their connections, and unlisted remotes are not affected.
     *
     * <p>Known members keep their dialect, and new ones use the builder's. Must not be called concurrently with other
     * methods that add or remove peers.
     *
     * @param members the peer URLs of each member. An entry for the local member is ignored
     * @throws IllegalArgumentException if {@link #addPeer} would reject an entry. The peers are then unchanged
     */
    void setPeers(Map<MemberId, List<URI>> members);

    /**
     * Replaces the set of peers like {@link #setPeers(Map)}, with a dialect for each member. A peer whose dialect
     * changes is removed and added again.
     */
    void setPeers(Map<MemberId, List<URI>> members, Function<MemberId, Dialect> dialects);

    /**
     * Adds a peer with the configured dialect, and begins to dial it. Does nothing if the peer has already been added.
     *
     * @param urls the peer's URLs, one or more, of the form {@code http://host:port} or {@code https://host:port}. They
     *     are tried in turn
     * @throws IllegalArgumentException if a URL has another form, if there is none, or if {@code id} is this member's
     *     own
     */
    void addPeer(MemberId id, List<URI> urls);

    /**
     * Adds a peer with a given dialect, and otherwise as {@link #addPeer(MemberId, List)}.
     *
     * @param dialect decides which of the two members dials the streams. If the members do not agree, all messages are
     *     posted
     * @throws IllegalArgumentException also if the dialect is etcd's and checksums are {@link Checksums#ON}
     */
    void addPeer(MemberId id, List<URI> urls, Dialect dialect);

    /**
     * Changes the URLs of a peer. Streams and snapshots to a URL that is no longer listed are closed, and so are incoming
     * streams whose certificate is not for the new URLs.
     *
     * @throws IllegalArgumentException if there is no such peer, or the URLs are not as in {@link #addPeer}
     */
    void updatePeer(MemberId id, List<URI> urls);

    /**
     * Closes a member's streams in both directions, and forgets it. By default it cannot return as a remote until it is
     * added again.
     */
    void removePeer(MemberId id);

    /**
     * Adds a member that is not a peer yet, but needs messages to catch up; etcd's {@code AddRemote}. It is not
     * probed, and is dialed only for messages of groups. Does nothing if the member is already a peer or remote. A later {@link #addPeer} replaces
     * the remote.
     *
     * @throws IllegalArgumentException as {@link #addPeer}
     */
    void addRemote(MemberId id, List<URI> urls);

    /** Returns whether a member is currently a remote. */
    boolean isRemote(MemberId id);

    /** The time since which a peer has been active; empty if the peer is not active, or is unknown. */
    Optional<Instant> activeSince(MemberId id);

    /** How many peers are active now. */
    int activePeers();

    /** The status of the transport and of all its peers. */
    TransportStatus status();

    /**
     * Drops every message to and from a peer until {@link #resume(MemberId)}, as a broken network would. The peer's
     * streams stay open.
     *
     * @throws IllegalArgumentException if there is no such peer
     */
    void pause(MemberId id);

    /**
     * Ends {@link #pause(MemberId)}.
     *
     * @throws IllegalArgumentException if there is no such peer
     */
    void resume(MemberId id);

    /**
     * Makes this member appear down to its peers, for example while its Raft node restarts. Closes all inbound streams,
     * discards received messages that have not been passed to Raft, and fails incoming snapshots. Peers get status 503
     * until {@link #startReceiving}. Sending is not affected.
     *
     * <p>Must not be called concurrently with {@link #startReceiving}.
     */
    void stopReceiving();

    /** Accepts messages again after {@link #stopReceiving}. */
    void startReceiving();

    /**
     * Reports that the application dropped a group's message after accepting it in {@link RaftCallback#process}. The
     * drop is counted as {@link DropReason#BACKLOG_FULL} and reported to the group at the sender.
     */
    void reportBacklogFull(Envelope received);

    /**
     * Closes one stream, or aborts its dial, as a network failure would. Unacknowledged messages on it are then in
     * doubt, and the stream is dialed again. Does nothing if there is no such stream.
     *
     * @param cause is logged and passed to listeners
     */
    void closeStream(MemberId peer, StreamType type, Direction direction, Throwable cause);

    /**
     * Closes all streams, ends all threads, and releases all sockets and buffers, within the configured time. Messages
     * that are still queued are dropped and counted. Further calls do nothing.
     *
     * <p>A callback or listener may call this. On one of the transport's own threads it only begins to close and returns
     * at once, so further callbacks may follow for a moment.
     *
     * <p>Afterwards, {@link #send} drops and counts each message, and reports only the result of a MsgSnap. If Raft is
     * still busy with a report when the time is over, the thread of that report ends when Raft returns.
     */
    @Override
    void close();
}
