package dev.rafthttp.sidecar.peers;

import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.http.RejectedRequestException;
import dev.rafthttp.admin.state.ChangesFile;
import dev.rafthttp.admin.state.StateFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The local member's peers. The initial set consists of the configured peers plus the persisted changes, and the API
 * modifies it at run time.
 *
 * <p>Thread-safe. Updates hold this object's lock, including while they call the transport. Lookups are lock-free,
 * because they run for every message.
 */
public final class Peers {
    private final RaftTransport transport;
    private final MemberId member;
    private final Checksums checksums;
    private final ChangesFile<NodePeer> file;
    private ChangesFile.Changes<NodePeer> changes;
    private final Set<MemberId> removed;
    private final Map<Long, NodePeer> peers = new ConcurrentHashMap<>();

    /**
     * Loads the persisted changes and adds the peers to the transport.
     *
     * @param member the local member ID
     * @param defaultDialect the dialect for peers that specify none
     * @param checksums the transport's checksum setting; if it is on, peers with the etcd dialect are rejected
     * @param removed a thread-safe set to which removed members are added
     * @param configured the peers from the options
     * @param stateDir the directory in which changes are persisted
     * @throws StateFileException if the peers file cannot be read or belongs to another cluster
     */
    public Peers(
            RaftTransport transport,
            MemberId member,
            ClusterId cluster,
            Dialect defaultDialect,
            Checksums checksums,
            Set<MemberId> removed,
            List<NodePeer> configured,
            Path stateDir) {
        this.transport = transport;
        this.member = member;
        this.checksums = checksums;
        this.removed = removed;
        this.file = new ChangesFile<>(
                stateDir.resolve("peers.json"),
                cluster,
                (id, json) -> checkDialect(NodePeer.parse(id, json, defaultDialect)),
                Function.identity());
        this.changes = file.read();
        file.warnAboutRemoved(changes, configured.stream().map(NodePeer::id).toList());
        if (!changes.isWhole()) {
            configured.forEach(peer -> peers.put(peer.id().value(), peer));
        }
        changes.put().forEach((id, peer) -> peers.put(id.value(), peer));
        for (MemberId id : changes.removed()) {
            peers.remove(id.value());
            removed.add(id);
        }
        updateTransport();
    }

    public boolean isPeer(long id) {
        return peers.containsKey(id);
    }

    public boolean isRemoved(MemberId id) {
        return removed.contains(id);
    }

    /** Returns all peers, sorted by ID. */
    public List<NodePeer> all() {
        return peers.values().stream()
                .sorted(Comparator.comparing(NodePeer::id))
                .toList();
    }

    Optional<NodePeer> find(MemberId id) {
        return Optional.ofNullable(peers.get(id.value()));
    }

    /** Returns all removed members, sorted by ID. */
    List<MemberId> allRemoved() {
        return removed.stream().sorted().toList();
    }

    /**
     * Adds a peer, or updates its URLs and dialect.
     *
     * @throws RejectedRequestException if the peer is the local member, has been removed, exceeds the peer limit, or
     *     does not support the required checksums
     * @throws StateFileException if the change cannot be persisted, in which case it is not applied
     */
    synchronized void put(NodePeer peer) {
        checkNotLocal(peer.id());
        checkDialect(peer);
        if (isRemoved(peer.id())) {
            throw RejectedRequestException.conflict(
                    "cannot add peer " + peer.id() + ": it has been removed from the cluster; use a new ID, or undo an"
                            + " accidental removal with PUT " + PeersApi.PATH);
        }
        if (!peers.containsKey(peer.id().value())) {
            checkPeerCount(peers.size() + 1);
        }
        commit(changes.with(peer.id(), peer));
        peers.put(peer.id().value(), peer);
        updateTransport();
    }

    /**
     * Removes a member, whether or not it is a peer, and rejects its future requests.
     *
     * @throws StateFileException if the change cannot be persisted, in which case it is not applied
     */
    synchronized void remove(MemberId id) {
        commit(changes.without(id));
        if (removed.add(id)) {
            peers.remove(id.value());
            transport.removePeer(id);
        }
    }

    /**
     * Replaces all peers and removed members in one step. Unchanged peers keep their connections.
     *
     * @param all the new peers; the local member is ignored. Unlisted peers are dropped but not marked as removed
     * @param allRemoved the removed members; unlisted members are no longer marked as removed
     * @throws RejectedRequestException if a peer is in both lists, in which case nothing changes
     * @throws StateFileException if the change cannot be persisted, in which case it is not applied
     */
    synchronized void set(List<NodePeer> all, Set<MemberId> allRemoved) {
        List<NodePeer> others =
                all.stream().filter(peer -> !peer.id().equals(member)).toList();
        checkPeerCount(others.size());
        Map<MemberId, NodePeer> byId = new LinkedHashMap<>();
        for (NodePeer peer : others) {
            checkDialect(peer);
            byId.put(peer.id(), peer);
            if (allRemoved.contains(peer.id())) {
                throw RejectedRequestException.conflict(
                        "member " + peer.id() + " is listed in both \"peers\" and \"removed\"");
            }
        }

        commit(ChangesFile.Changes.whole(byId, allRemoved));
        // Mark removals first. Otherwise a removed member would briefly be rejected as unknown instead of removed.
        removed.addAll(allRemoved);
        peers.values().removeIf(peer -> !byId.containsKey(peer.id()));
        // Remove these members from the transport even if they are not peers, because they may be connected as remotes.
        allRemoved.forEach(transport::removePeer);
        removed.retainAll(allRemoved);
        others.forEach(peer -> peers.put(peer.id().value(), peer));
        updateTransport();
    }

    private void commit(ChangesFile.Changes<NodePeer> next) {
        // Skip the write if nothing changed. Clients resend their peer list on every reconnect and after a timeout.
        if (!next.equals(changes)) {
            file.write(next);
            changes = next;
        }
    }

    private void checkPeerCount(int count) {
        if (count > ApiSettings.MAX_PEERS) {
            throw RejectedRequestException.conflict(
                    "too many peers: " + count + " (limit " + ApiSettings.MAX_PEERS + ")");
        }
    }

    private void checkNotLocal(MemberId id) {
        if (id.equals(member)) {
            throw RejectedRequestException.conflict("cannot add peer " + id + ": it is the local member");
        }
    }

    /**
     * Rejects a peer with the etcd dialect if checksums are required. The transport performs the same check, but only
     * after the change has been persisted.
     */
    private NodePeer checkDialect(NodePeer peer) {
        if (checksums == Checksums.ON && peer.dialect() == Dialect.ETCD) {
            throw RejectedRequestException.conflict("cannot add peer " + peer.id()
                    + ": --peer-checksums is on, but the etcd dialect does not support checksums");
        }
        return peer;
    }

    private void updateTransport() {
        transport.setPeers(
                all().stream().collect(Collectors.toMap(NodePeer::id, NodePeer::urls)),
                id -> find(id).orElseThrow().dialect());
    }
}
