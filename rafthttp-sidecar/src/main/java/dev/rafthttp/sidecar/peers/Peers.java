package dev.rafthttp.sidecar.peers;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.Member;
import dev.rafthttp.session.Membership;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The membership that the transport follows. It starts from the options, and is then derived from the options and the
 * node's latest {@link Membership}, except for what {@link CatchUp} retains. Nothing is stored on disk.
 *
 * <p>Thread-safe. Updates hold this object's lock, including while they call the transport. Lookups are lock-free,
 * because they run for every message.
 */
public final class Peers {
    /**
     * How often to call {@link #review}. The delay also gives a node time to apply the entries that it has
     * acknowledged.
     */
    public static final Duration REVIEW_INTERVAL = Duration.ofSeconds(1);

    private static final int MAX_REPORTED_ERRORS = 5;

    private final RateLimitedLogger log = new RateLimitedLogger(Peers.class);
    private final TransportInternals transport;
    private final MemberId member;
    private final List<NodePeer> configured;
    private final MemberNames names;
    private final CatchUp catchUp;
    private final Dialect defaultDialect;
    private final Checksums checksums;
    private final BiConsumer<Set<MemberId>, Set<MemberId>> roles;

    /** Members that have sent a MsgAppResp while they were not peers. */
    private final Set<MemberId> acknowledging = ConcurrentHashMap.newKeySet();

    private volatile State state = new State(Map.of(), Set.of(), Set.of());

    /** The transport's peers. */
    private volatile Map<MemberId, NodePeer> effective = Map.of();

    /** @param learners may include the local member, as may {@code removed} */
    private record State(Map<MemberId, NodePeer> peers, Set<MemberId> learners, Set<MemberId> removed) {}

    /**
     * Adds the configured peers to the transport.
     *
     * @param checksums the transport's checksum setting; if it is on, peers with the etcd dialect are rejected
     * @param roles receives the voters and the learners whenever the node states the membership
     */
    public Peers(
            TransportInternals transport,
            MemberId member,
            List<NodePeer> configured,
            MemberNames names,
            Dialect defaultDialect,
            Checksums checksums,
            BiConsumer<Set<MemberId>, Set<MemberId>> roles) {
        this.transport = transport;
        this.member = member;
        this.configured = configured;
        this.names = names;
        this.catchUp = new CatchUp(transport);
        this.defaultDialect = defaultDialect;
        this.checksums = checksums;
        this.roles = roles;
        commit(initial(false));
    }

    /** Returns whether a member is a peer or a remote. */
    public boolean isKnown(long id) {
        return id != 0
                && (effective.containsKey(new MemberId(id)) || transport.peers().isRemote(new MemberId(id)));
    }

    public boolean isRemoved(MemberId id) {
        return state.removed.contains(id);
    }

    /** Returns the learners, sorted by ID. */
    public List<MemberId> learners() {
        return state.learners.stream().sorted().toList();
    }

    /** Returns the removed members, sorted by ID. */
    public List<MemberId> removed() {
        return state.removed.stream().sorted().toList();
    }

    /**
     * Returns the member with the given display name.
     *
     * @throws IllegalArgumentException if several members have that name, or it is also another member's ID
     */
    public Optional<MemberId> named(String name) {
        Set<MemberId> matches = new TreeSet<>(names.named(name));
        Stream.concat(Stream.of(member), effective.keySet().stream())
                .filter(id -> id.toString().equals(name))
                .forEach(matches::add);
        if (matches.size() > 1) {
            throw new IllegalArgumentException("it is ambiguous, because it matches members "
                    + matches.stream().map(names::displayName).collect(Collectors.joining(" and ")));
        }
        return matches.stream().findAny();
    }

    /** Observes a message for the node. */
    public void received(Envelope envelope) {
        MemberId from = envelope.peer();
        if (envelope.group() == Envelope.NO_GROUP) {
            catchUp.received(from, envelope.message());
        }
        if (envelope.message().getType() == MessageType.MsgAppResp
                && !effective.containsKey(from)
                && acknowledging.add(from)) {
            forgetFormerRemotes();
        }
    }

    /** Observes a message from the node. */
    public void sent(Envelope envelope) {
        if (envelope.group() == Envelope.NO_GROUP) {
            catchUp.sent(envelope.message());
        }
    }

    /** Drops what was retained for a node that has since caught up. */
    public synchronized void review() {
        if (catchUp.expire(this::isKnown)) {
            commit(state);
        }
    }

    /** Returns the remotes to which the node replicates. Its Raft knows them, so they should be peers. */
    public List<MemberId> missing() {
        forgetFormerRemotes();
        return acknowledging.stream().sorted().toList();
    }

    private void forgetFormerRemotes() {
        acknowledging.removeIf(id -> !transport.peers().isRemote(id));
    }

    /**
     * Applies the node's membership. Unchanged peers keep their connections. An invalid entry does not prevent the
     * others from being applied, because the node cannot retract a change that Raft has committed.
     *
     * @return the error, if any entry was invalid or nothing could be applied
     */
    public synchronized Optional<String> apply(Membership membership) {
        State next = initial(membership.getComplete());
        Set<Long> seen = new HashSet<>();
        List<String> errors = new ArrayList<>();
        Map<MemberId, String> stated = new HashMap<>();
        for (Member entry : membership.getMembersList()) {
            try {
                if (!seen.add(entry.getId())) {
                    throw new IllegalArgumentException("it is listed more than once");
                }
                put(next, entry);
                stated.put(new MemberId(entry.getId()), entry.getName());
            } catch (IllegalArgumentException e) {
                String name = entry.getName().isEmpty() ? "" : " " + LogText.quoted(entry.getName());
                errors.add("member " + Long.toHexString(entry.getId()) + name + ": " + e.getMessage());
                if (entry.getId() != 0) {
                    keep(next, new MemberId(entry.getId()));
                }
            }
        }
        try {
            catchUp.retainLeaders();
            commit(next);
            stated.keySet().removeIf(id -> !id.equals(member) && !next.peers.containsKey(id));
            names.state(stated);
            roles.accept(votersOf(next), next.learners);
        } catch (IllegalStateException e) {
            errors.add(0, e.getMessage() + "; the previous membership remains in effect");
        }
        if (errors.isEmpty()) {
            return Optional.empty();
        }
        String error = "invalid membership: "
                + String.join("; ", errors.subList(0, Math.min(errors.size(), MAX_REPORTED_ERRORS)))
                + (errors.size() > MAX_REPORTED_ERRORS
                        ? "; and " + (errors.size() - MAX_REPORTED_ERRORS) + " more"
                        : "");
        log.warn("the node sent an {}", error);
        return Optional.of(error);
    }

    private State initial(boolean isEmpty) {
        State initial = new State(new HashMap<>(), new HashSet<>(), new HashSet<>());
        if (!isEmpty) {
            configured.forEach(peer -> initial.peers.put(peer.id(), peer));
        }
        return initial;
    }

    private void put(State next, Member entry) {
        if (entry.getId() == 0) {
            throw new IllegalArgumentException("0 is not a member ID");
        }
        MemberId id = new MemberId(entry.getId());
        next.peers.remove(id);
        switch (entry.getStatus()) {
            case STATUS_VOTER, STATUS_LEARNER -> {
                if (!id.equals(member)) {
                    next.peers.put(id, new NodePeer(id, urls(entry), dialect(entry)));
                }
                if (entry.getStatus() == Member.Status.STATUS_LEARNER) {
                    next.learners.add(id);
                }
            }
            case STATUS_FORGOTTEN -> {}
            case STATUS_REMOVED -> next.removed.add(id);
            case UNRECOGNIZED -> throw new IllegalArgumentException("unknown status " + entry.getStatusValue());
        }
    }

    /** Copies a member's current state to the next one. */
    private void keep(State next, MemberId id) {
        next.peers.compute(id, (same, any) -> state.peers.get(id));
        next.learners.remove(id);
        next.removed.remove(id);
        if (state.learners.contains(id)) {
            next.learners.add(id);
        }
        if (state.removed.contains(id)) {
            next.removed.add(id);
        }
    }

    private static List<URI> urls(Member entry) {
        if (entry.getUrlsCount() == 0) {
            throw new IllegalArgumentException("a peer needs at least one URL");
        }
        return entry.getUrlsList().stream().map(Peers::url).toList();
    }

    private static URI url(String text) {
        try {
            return HttpUrl.parsePeer(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "URL " + LogText.quoted(PeerUrls.redact(text)) + " is not of the form " + HttpUrl.PEER_SYNTAX + ": "
                            + e.getMessage(),
                    e);
        }
    }

    private Dialect dialect(Member entry) {
        Dialect dialect = switch (entry.getDialect()) {
            case DIALECT_DEFAULT -> defaultDialect;
            case DIALECT_PUSH -> Dialect.PUSH;
            case DIALECT_ETCD -> Dialect.ETCD;
            case UNRECOGNIZED -> throw new IllegalArgumentException("unknown dialect " + entry.getDialectValue());
        };
        if (checksums == Checksums.ON && dialect == Dialect.ETCD) {
            throw new IllegalArgumentException(
                    "--peer-checksums is on, but the etcd dialect does not support checksums");
        }
        return dialect;
    }

    private Set<MemberId> votersOf(State next) {
        Set<MemberId> all = new HashSet<>(next.peers.keySet());
        all.add(member);
        all.removeAll(next.learners);
        all.removeAll(next.removed);
        return all;
    }

    /** @throws IllegalStateException if there are too many peers, in which case nothing changes */
    private void commit(State next) {
        State previous = state;
        if (next.peers.size() > ApiSettings.MAX_PEERS) {
            throw new IllegalStateException(
                    "too many peers: " + next.peers.size() + " (limit " + ApiSettings.MAX_PEERS + ")");
        }
        Map<MemberId, NodePeer> before = effective;
        Map<MemberId, NodePeer> peers = catchUp.amend(next.peers, next.removed, before.keySet());
        // Publish the removals first. Otherwise a removed member could briefly be accepted as a remote.
        state = next;
        effective = peers;
        try {
            transport
                    .peers()
                    .setPeers(
                            peers.values().stream().collect(Collectors.toMap(NodePeer::id, NodePeer::urls)),
                            id -> Objects.requireNonNull(peers.get(id)).dialect());
        } catch (IllegalStateException e) {
            state = previous;
            effective = before;
            throw e;
        }
        // A removed member that is not a peer may be connected as a remote.
        next.removed.stream().filter(id -> !previous.removed.contains(id)).forEach(transport.peers()::removePeer);
    }
}
