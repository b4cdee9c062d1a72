package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.LocalAddresses;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.admin.http.RejectedRequestException;
import dev.rafthttp.admin.state.ChangesFile;
import dev.rafthttp.admin.state.StateFileException;
import dev.rafthttp.relay.proxy.MemberProxies;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Removal;
import dev.rafthttp.relay.proxy.Topology;
import java.net.URI;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The members that the relay routes: at first those of the options or of the state directory, later as the API and the
 * {@link MembershipWatcher} change them. A change is on disk before it takes effect.
 *
 * <p>One change at a time is made, under this object's lock, which is held while names are looked up, member proxies change
 * and files are written. Readers take no lock: they see the members either before a change or after it.
 */
final class Membership {
    /** Each is asked about once after a start. Older ones get a 404, and not the 410 that stops them. */
    private static final int MAX_FORMER = 32;

    private final Map<MemberId, String> names;
    private final Topology topology;
    private final URI api;
    private final Set<MemberId> configured;
    private final ChangesFile<RelayMember> file;
    private final Optional<ClusterFile> learned;
    private final boolean isNewlyLearned;
    private final MemberProxies proxies;

    /**
     * The former members whose removal has been confirmed in this run. Only these are refused, because a restore from a backup can
     * bring a member back, and a 410 would stop it.
     */
    private final Set<MemberId> confirmed = ConcurrentHashMap.newKeySet();

    private volatile State state;
    private boolean closed;

    /**
     * Never changed; a new one replaces it.
     *
     * @param changes those that the API has made
     * @param former the members whose removal a target has confirmed, the oldest first
     */
    private record State(
            Map<MemberId, RelayMember> members, ChangesFile.Changes<RelayMember> changes, Set<MemberId> former) {
        State with(RelayMember member, ChangesFile.Changes<RelayMember> byApi) {
            State next = new State(new LinkedHashMap<>(members), byApi, new LinkedHashSet<>(former));
            next.members.put(member.id(), member);
            next.former.remove(member.id());
            return next;
        }

        State without(MemberId id, ChangesFile.Changes<RelayMember> byApi) {
            State next = new State(new LinkedHashMap<>(members), byApi, new LinkedHashSet<>(former));
            next.members.remove(id);
            return next;
        }

        ClusterFile.Learned learned() {
            return new ClusterFile.Learned(members, former);
        }
    }

    /**
     * @param names kept up to date with the names of the members, against which certificates are checked
     * @param folder the state folder
     * @throws StateFileException if a file in it cannot be read
     */
    Membership(Map<MemberId, String> names, RelayOptions options, Path folder, MemberProxies proxies) {
        this.names = names;
        this.topology = options.topology();
        this.api = options.api().listen();
        this.file = MemberDocument.file(folder, topology);
        this.learned = options.discovery().map(any -> new ClusterFile(folder));
        this.isNewlyLearned = options.firstList().isPresent();
        this.proxies = proxies;
        Map<MemberId, RelayMember> given = new LinkedHashMap<>();
        options.members().forEach(member -> given.put(member.id(), member));
        given.values().forEach(member -> names.put(member.id(), member.name()));
        configured = Set.copyOf(given.keySet());
        ChangesFile.Changes<RelayMember> changes = file.read();
        file.warnAboutRemoved(changes, given.keySet());
        given.putAll(changes.put());
        Optional<ClusterFile.Learned> kept = learned.flatMap(cluster -> cluster.read(topology));
        Set<MemberId> former = kept.map(ClusterFile.Learned::former).orElse(Set.of());
        Map<MemberId, RelayMember> all = new LinkedHashMap<>(given);
        kept.ifPresent(known -> known.members().forEach((id, member) -> all.put(id, resumed(member, given.get(id)))));
        all.keySet().removeIf(id -> changes.removed().contains(id) || former.contains(id));
        all.values().forEach(member -> names.put(member.id(), member.name()));
        state = new State(all, changes, former);
    }

    /**
     * Returns a member as it was learned, with the name and the uplink from the options or the API. A learned target stays
     * until it fails, because the options may describe where the member was before it moved.
     */
    private RelayMember resumed(RelayMember kept, @Nullable RelayMember given) {
        if (given == null) {
            return kept;
        }
        return new RelayMember(
                kept.id(),
                given.hasName() ? given.name() : kept.name(),
                kept.frontends(),
                topology.isDirect(kept.id()) ? kept.nextHop() : given.nextHop(),
                kept.learner());
    }

    /** Starts the member proxies. */
    synchronized void start() {
        if (isNewlyLearned) {
            all().forEach(this::checkScheme);
            learned.orElseThrow().write(topology, state.learned());
        }
        // This must come before any frontend listens.
        state.changes.removed().forEach(id -> proxies.remove(Removal.byApi(id)));
        proxies.start(state.members.values());
    }

    private void checkScheme(RelayMember member) {
        if (!topology.allowsNextHop(member.nextHop())) {
            throw new CannotRunException("the target of member " + member.id() + " would be " + member.nextHop()
                    + ": expected " + topology.scheme() + ", as at --listen-uplink");
        }
    }

    /** Waits for a change that is under way. The watcher makes none after this. */
    synchronized void close() {
        closed = true;
    }

    List<RelayMember> all() {
        return List.copyOf(state.members.values());
    }

    List<MemberDocument> documents() {
        return all().stream().map(member -> MemberDocument.of(member, topology)).toList();
    }

    Optional<RelayMember> find(MemberId id) {
        return Optional.ofNullable(state.members.get(id));
    }

    /** The member with a name. */
    Optional<MemberId> named(String name) {
        return state.members.values().stream()
                .filter(member -> member.name().equals(name))
                .map(RelayMember::id)
                .findAny();
    }

    /** The members whose removal a target has confirmed, in this run or an earlier one. */
    Set<MemberId> former() {
        return state.former;
    }

    /** Whether a member's requests get status 410. */
    boolean isRefused(MemberId id) {
        return confirmed.contains(id) || state.changes.removed().contains(id);
    }

    boolean isSetByApi(MemberId id) {
        return state.changes.put().containsKey(id);
    }

    /** Whether people have named a member, in the options or through the API. */
    boolean isConfigured(MemberId id) {
        return configured.contains(id) || topology.isLocal(id) || isSetByApi(id);
    }

    /** Whether a URL leads neither to this relay nor to another member. */
    boolean isFreeAsNextHop(MemberId id, URI url) {
        return !LocalAddresses.reaches(url, api)
                && all().stream()
                        .noneMatch(member -> (!member.id().equals(id) && LocalAddresses.reaches(url, member.nextHop()))
                                || topology.listens(member).stream()
                                        .anyMatch(listener -> LocalAddresses.reaches(url, listener)));
    }

    /** Why a URL cannot be a frontend of a member; empty if it can, or is one. */
    Optional<String> obstacleAt(RelayMember member, URI url) {
        if (!url.getScheme().equals(topology.scheme())) {
            return Optional.of("its peer URL is " + url + ", and the relay listens with " + topology.scheme());
        }
        if (member.frontends().contains(url)) {
            return Optional.empty();
        }
        if (LocalAddresses.reaches(member.nextHop(), url)) {
            return Optional.of("its peer URL " + url + " is its " + topology.nextHopName(member.id())
                    + ", so the other members bypass the relay");
        }
        try {
            if (!topology.isLocal(member.id())) {
                checkPlaces(member.withFrontends(List.of(url)));
                MemberProxies.checkCanListen(url);
            }
            return Optional.empty();
        } catch (IllegalArgumentException | CannotListenException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Adds a member, or changes its name and URLs, for the API.
     *
     * @throws IllegalArgumentException if another member has its name or one of its URLs, or a next hop would be this
     *     relay itself
     * @throws RejectedRequestException if there are too many members
     * @throws CannotListenException if a frontend cannot be bound; nothing has changed then
     * @throws StateFileException if the change cannot be written; nothing has changed then
     */
    synchronized void put(RelayMember member) {
        put(member, state.changes.with(member.id(), member));
        confirmed.remove(member.id());
    }

    /**
     * The same for what the cluster says. Does nothing if the API has changed the member meanwhile.
     *
     * @param expected the member as the caller has seen it
     */
    synchronized void follow(Optional<RelayMember> expected, RelayMember member) {
        Optional<RelayMember> present = find(member.id());
        if (!closed && present.equals(expected) && !present.equals(Optional.of(member)) && !isRefused(member.id())) {
            put(member, state.changes);
        }
    }

    private void put(RelayMember member, ChangesFile.Changes<RelayMember> changes) {
        int count = state.members.size();
        if (find(member.id()).isEmpty() && count >= ApiSettings.MAX_PEERS) {
            throw RejectedRequestException.conflict(count + 1 + " members: expected at most " + ApiSettings.MAX_PEERS);
        }
        named(member.name()).filter(other -> !other.equals(member.id())).ifPresent(other -> {
            throw new IllegalArgumentException(
                    "name \"" + member.name() + "\": expected one that member " + other + " does not have");
        });
        checkPlaces(member);
        State next = state.with(member, changes);
        save(state, next);
        try {
            putProxy(member);
        } catch (RuntimeException e) {
            save(next, state);
            throw e;
        }
        state = next;
    }

    private void save(State before, State after) {
        if (!after.changes.equals(before.changes)) {
            file.write(after.changes);
        }
        learned.ifPresent(cluster -> cluster.write(topology, after.learned()));
    }

    /** The new name holds before the member proxy changes, because certificates are checked by it. */
    private void putProxy(RelayMember member) {
        names.put(member.id(), member.name());
        try {
            proxies.put(member);
        } catch (Throwable e) {
            find(member.id()).ifPresent(unchanged -> names.put(unchanged.id(), unchanged.name()));
            throw e;
        }
    }

    private void checkPlaces(RelayMember member) {
        for (RelayMember other : all()) {
            if (!other.id().equals(member.id())) {
                checkDistinct(member, other);
            }
        }
        checkLeadsElsewhere(member);
    }

    private void checkDistinct(RelayMember member, RelayMember other) {
        if (topology.local().isEmpty() && LocalAddresses.reaches(member.nextHop(), other.nextHop())) {
            throw new IllegalArgumentException("cannot use target " + member.nextHop() + " for member " + member.id()
                    + ": it is the target of member " + other.id() + " (" + other.name() + ")");
        }
        for (URI url : topology.listens(other)) {
            if (topology.listens(member).contains(url)) {
                throw new IllegalArgumentException(
                        "URL \"" + url + "\": expected one where the relay has no proxy for member " + other.id() + " ("
                                + other.name() + ")");
            }
        }
    }

    /** Refuses a next hop at which the relay itself listens, even if the URL is written differently. */
    private void checkLeadsElsewhere(RelayMember member) {
        List<URI> frontends = topology.listens(member);
        checkLeadsElsewhere(member, frontends);
        checkLeadsElsewhere(member, List.of(api));
        for (RelayMember other : all()) {
            if (!other.id().equals(member.id())) {
                checkLeadsElsewhere(member, topology.listens(other));
                checkLeadsElsewhere(other, frontends);
            }
        }
    }

    private void checkLeadsElsewhere(RelayMember member, List<URI> listeners) {
        for (URI listener : listeners) {
            if (LocalAddresses.reaches(member.nextHop(), listener)) {
                throw new IllegalArgumentException(topology.nextHopName(member.id()) + " \"" + member.nextHop()
                        + "\" of member " + member.id()
                        + ": expected a URL where the relay does not listen, as it does at "
                        + listener);
            }
        }
    }

    /**
     * Removes a member, even if the relay does not know it. From then on its requests are refused.
     *
     * @throws StateFileException if the change cannot be written; nothing has changed then
     */
    synchronized void remove(MemberId id) {
        State next = state.without(id, state.changes.without(id));
        save(state, next);
        state = next;
        proxies.remove(Removal.byApi(id));
    }

    /**
     * The same for a member whose removal another one has confirmed.
     *
     * @throws StateFileException if the change cannot be written; nothing has changed then
     */
    synchronized void removeConfirmed(MemberId id, MemberId witness) {
        if (closed) {
            return;
        }
        State next = state.without(id, state.changes.forgetting(id));
        next.former.add(id);
        if (next.former.size() > MAX_FORMER) {
            next.former.stream()
                    .filter(oldest -> !configured.contains(oldest))
                    .findFirst()
                    .ifPresent(next.former::remove);
        }
        save(state, next);
        confirmed.add(id);
        state = next;
        proxies.remove(Removal.confirmed(id, witness));
    }
}
