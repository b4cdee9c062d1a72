package dev.rafthttp.relay;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.LocalAddresses;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.admin.http.RejectedRequestException;
import dev.rafthttp.admin.state.ChangesFile;
import dev.rafthttp.admin.state.StateFileException;
import dev.rafthttp.internal.http.PlainPortWarning;
import dev.rafthttp.internal.log.LogText;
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
 * The set of routed members. It is initialized from the options and the state directory, and updated by the API and the
 * {@link MembershipWatcher}. Each change is persisted before it takes effect.
 *
 * <p>Changes are serialized by this object's lock, which is held during DNS lookups, proxy updates and file writes.
 * Readers use an immutable snapshot and do not lock.
 */
final class Membership {
    /**
     * The maximum number of former members to persist. Their removal must be confirmed again after a restart. Older
     * former members are not persisted, so after a restart their requests are rejected with 404 instead of 410.
     */
    static final int MAX_FORMER = 32;

    /**
     * The maximum size of {@code retired}. Each entry needs less than 1 KiB of heap. A real cluster does not reach this
     * limit, but a faulty target can add and remove members indefinitely.
     */
    static final int MAX_RETIRED = 1024;

    private final Map<MemberId, String> names;
    private final Topology topology;
    private final URI api;
    private final Set<MemberId> configured;
    private final ChangesFile<RelayMember> file;
    private final Optional<ClusterFile> learned;
    private final boolean isNewlyLearned;
    private final MemberProxies proxies;
    private final PlainPortWarning plainPorts = new PlainPortWarning();

    /**
     * Former members whose removal was confirmed since the relay started. Other former members are not rejected,
     * because the cluster may have been restored from a backup, and a 410 response would shut them down.
     */
    private final Set<MemberId> confirmed = ConcurrentHashMap.newKeySet();

    /**
     * Removed members that no longer fit in the persisted set of former members, oldest first. Their removal stays in
     * effect until the relay restarts.
     */
    @GuardedBy("this") private final Set<MemberId> retired = new LinkedHashSet<>();

    private volatile State state;

    @GuardedBy("this") private boolean closed;

    /**
     * An immutable snapshot of the membership.
     *
     * @param changes the changes made through the API
     * @param former the members whose removal a target has confirmed, oldest first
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
     * @param names a map that this object fills with the member names, which are used to verify certificates
     * @param directory the state directory
     * @throws StateFileException if a state file cannot be read
     */
    Membership(Map<MemberId, String> names, RelayOptions options, Path directory, MemberProxies proxies) {
        this.names = names;
        this.topology = options.topology();
        this.api = options.api().listen();
        this.file = MemberDocument.file(directory, topology);
        this.learned = options.discovery().map(any -> new ClusterFile(directory));
        this.isNewlyLearned = options.firstList().isPresent();
        this.proxies = proxies;
        Map<MemberId, RelayMember> initial = new LinkedHashMap<>();
        options.members().forEach(member -> initial.put(member.id(), member));
        initial.values().forEach(member -> names.put(member.id(), member.name()));
        configured = Set.copyOf(initial.keySet());
        ChangesFile.Changes<RelayMember> changes = file.read();
        file.warnAboutRemoved(changes, initial.keySet());
        initial.putAll(changes.put());
        Optional<ClusterFile.Learned> saved = learned.flatMap(cluster -> cluster.read(topology));
        Set<MemberId> former = saved.map(ClusterFile.Learned::former).orElse(Set.of());
        Map<MemberId, RelayMember> all = new LinkedHashMap<>(initial);
        saved.ifPresent(known -> known.members().forEach((id, member) -> all.put(id, merge(member, initial.get(id)))));
        all.keySet().removeIf(id -> changes.removed().contains(id) || former.contains(id));
        all.values().forEach(member -> names.put(member.id(), member.name()));
        state = new State(all, changes, former);
    }

    /**
     * Merges a saved member with its configured name and uplink. The saved target takes precedence, because the member
     * may have moved since it was configured.
     */
    private RelayMember merge(RelayMember saved, @Nullable RelayMember initial) {
        if (initial == null) {
            return saved;
        }
        return new RelayMember(
                saved.id(),
                initial.hasName() ? initial.name() : saved.name(),
                saved.frontends(),
                topology.isDirect(saved.id()) ? saved.nextHop() : initial.nextHop(),
                saved.learner());
    }

    /**
     * Starts the member proxies.
     *
     * @throws CannotRunException if a frontend cannot be bound, or the heap is too small for the members
     */
    synchronized void start() {
        checkPeerLimit();
        if (isNewlyLearned) {
            all().forEach(this::checkScheme);
            learned.orElseThrow().write(topology, state.learned());
        }
        // Removals must be in effect before any frontend accepts requests.
        state.changes.removed().forEach(id -> proxies.remove(Removal.byApi(id), true));
        proxies.start(state.members.values());
        warnOfPlainPorts();
    }

    void warnOfPlainPorts() {
        all().forEach(member -> plainPorts.check(topology.listens(member)));
    }

    /** @throws CannotRunException if the heap is too small for the initial members */
    void checkPeerLimit() {
        try {
            proxies.checkPeerLimit(all());
        } catch (IllegalStateException e) {
            throw new CannotRunException(
                    "cannot relay traffic for " + LogText.count(all().size(), "member") + ": " + e.getMessage(), e);
        }
    }

    private void checkScheme(RelayMember member) {
        if (!topology.allowsNextHop(member.nextHop())) {
            throw new CannotRunException("cannot use target " + member.nextHop() + " for member " + member.id()
                    + ": the scheme must be " + topology.scheme() + " to match --listen-uplink");
        }
    }

    /** Waits for any change in progress, and ignores later changes from the watcher. */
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

    Optional<MemberId> findByName(String name) {
        return state.members.values().stream()
                .filter(member -> member.name().equals(name))
                .map(RelayMember::id)
                .findAny();
    }

    /** Returns the members whose removal a target has confirmed in this or an earlier run. */
    Set<MemberId> former() {
        return state.former;
    }

    /** Returns whether the member's requests are rejected with 410. */
    boolean isRejected(MemberId id) {
        return confirmed.contains(id) || state.changes.removed().contains(id);
    }

    boolean isSetByApi(MemberId id) {
        return state.changes.put().containsKey(id);
    }

    /** Returns whether the member was configured explicitly, in the options or through the API. */
    boolean isConfigured(MemberId id) {
        return configured.contains(id) || topology.isLocal(id) || isSetByApi(id);
    }

    /** Returns true if neither this relay nor another member uses the URL. */
    boolean isFreeAsNextHop(MemberId id, URI url) {
        return !LocalAddresses.reaches(url, api)
                && all().stream()
                        .noneMatch(member -> (!member.id().equals(id) && LocalAddresses.reaches(url, member.nextHop()))
                                || topology.listens(member).stream()
                                        .anyMatch(listener -> LocalAddresses.reaches(url, listener)));
    }

    /** Returns the reason that the URL cannot be the member's frontend, or empty if it is usable. */
    Optional<String> frontendError(RelayMember member, URI url) {
        if (!url.getScheme().equals(topology.scheme())) {
            return Optional.of("cannot listen on peer URL " + url + ": the scheme must be " + topology.scheme());
        }
        if (member.frontends().contains(url)) {
            return Optional.empty();
        }
        if (LocalAddresses.reaches(member.nextHop(), url)) {
            return Optional.of("peer URL " + url + " is also the member's " + topology.nextHopName(member.id())
                    + ", so the other members bypass the relay");
        }
        try {
            if (!topology.isLocal(member.id())) {
                checkUrls(member.withFrontends(List.of(url)));
                MemberProxies.checkCanListen(url);
            }
            return Optional.empty();
        } catch (IllegalArgumentException | CannotListenException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Adds or updates a member on behalf of the API. The membership is unchanged on failure.
     *
     * @throws IllegalArgumentException if the name or a URL is in use, or a next hop points to this relay
     * @throws RejectedRequestException if the member limit is reached, or the heap is too small for another member
     * @throws CannotListenException if a frontend cannot be bound
     * @throws StateFileException if the change cannot be persisted
     */
    synchronized void put(RelayMember member) {
        put(member, state.changes.with(member.id(), member));
        confirmed.remove(member.id());
    }

    /**
     * Adds or updates a discovered member, unless the member was changed concurrently through the API.
     *
     * @param expected the member's state when the caller read it
     */
    synchronized void putDiscovered(Optional<RelayMember> expected, RelayMember member) {
        Optional<RelayMember> present = find(member.id());
        if (!closed && present.equals(expected) && !present.equals(Optional.of(member)) && !isRejected(member.id())) {
            put(member, state.changes);
        }
    }

    @GuardedBy("this") private void put(RelayMember member, ChangesFile.Changes<RelayMember> changes) {
        if (find(member.id()).isEmpty()) {
            checkCapacity(member);
        }
        findByName(member.name()).filter(other -> !other.equals(member.id())).ifPresent(other -> {
            throw new IllegalArgumentException("name \"" + member.name() + "\" is already used by member " + other);
        });
        checkUrls(member);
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

    /**
     * Checks the member and peer limits up front, because a failure while adding peers would leave the member partly
     * connected.
     */
    private void checkCapacity(RelayMember added) {
        String prefix = "cannot add member " + added.id() + ": ";
        if (state.members.size() >= ApiSettings.MAX_PEERS) {
            throw RejectedRequestException.conflict(prefix + "too many members (limit " + ApiSettings.MAX_PEERS + ")");
        }
        try {
            proxies.checkPeerLimit(List.of(added));
        } catch (IllegalStateException e) {
            throw RejectedRequestException.conflict(prefix + e.getMessage());
        }
    }

    private void save(State before, State after) {
        if (!after.changes.equals(before.changes)) {
            file.write(after.changes);
        }
        learned.ifPresent(cluster -> cluster.write(topology, after.learned()));
    }

    /**
     * Adds or updates the member's proxy. The name is recorded first, because the proxy needs it to verify
     * certificates.
     */
    @GuardedBy("this") private void putProxy(RelayMember member) {
        names.put(member.id(), member.name());
        try {
            proxies.put(member);
            plainPorts.check(topology.listens(member));
        } catch (Throwable e) {
            find(member.id()).ifPresent(unchanged -> names.put(unchanged.id(), unchanged.name()));
            forgetIfUnused(member.id());
            throw e;
        }
    }

    private void checkUrls(RelayMember member) {
        for (RelayMember other : all()) {
            if (!other.id().equals(member.id())) {
                checkDistinct(member, other);
            }
        }
        checkNoLoop(member);
    }

    private void checkDistinct(RelayMember member, RelayMember other) {
        if (topology.local().isEmpty() && LocalAddresses.reaches(member.nextHop(), other.nextHop())) {
            throw new IllegalArgumentException("cannot use target " + member.nextHop() + " for member " + member.id()
                    + ": it is already used by member " + other.name() + " (" + other.id() + ")");
        }
        for (URI url : topology.listens(other)) {
            if (topology.listens(member).contains(url)) {
                throw new IllegalArgumentException(
                        "URL \"" + url + "\" is already used by member " + other.name() + " (" + other.id() + ")");
            }
        }
    }

    /** Rejects a next hop that resolves to one of the relay's own listen addresses. */
    private void checkNoLoop(RelayMember member) {
        List<URI> frontends = topology.listens(member);
        checkNoLoop(member, frontends);
        checkNoLoop(member, List.of(api));
        for (RelayMember other : all()) {
            if (!other.id().equals(member.id())) {
                checkNoLoop(member, topology.listens(other));
                checkNoLoop(other, frontends);
            }
        }
    }

    private void checkNoLoop(RelayMember member, List<URI> listeners) {
        for (URI listener : listeners) {
            if (LocalAddresses.reaches(member.nextHop(), listener)) {
                throw new IllegalArgumentException(
                        "cannot use " + topology.nextHopName(member.id()) + " " + member.nextHop() + " for member "
                                + member.id() + ": the relay itself listens on " + listener);
            }
        }
    }

    /**
     * Removes a member and rejects its future requests, even if the member is currently unknown.
     *
     * @throws StateFileException if the change cannot be persisted, in which case nothing changes
     */
    synchronized void remove(MemberId id) {
        State next = state.without(id, state.changes.without(id));
        save(state, next);
        state = next;
        proxies.remove(Removal.byApi(id), false);
    }

    /**
     * Removes a member whose removal was confirmed by {@code witness}.
     *
     * @throws StateFileException if the change cannot be persisted, in which case nothing changes
     */
    synchronized void removeConfirmed(MemberId id, MemberId witness) {
        if (closed) {
            return;
        }
        State next = state.without(id, state.changes.forgetting(id));
        boolean isStored = !next.former.add(id);
        Optional<MemberId> evicted = next.former.size() > MAX_FORMER
                ? next.former.stream()
                        .filter(oldest -> !configured.contains(oldest))
                        .findFirst()
                : Optional.empty();
        evicted.ifPresent(next.former::remove);
        save(state, next);
        confirmed.add(id);
        state = next;
        proxies.remove(Removal.confirmed(id, witness), isStored);
        evicted.ifPresent(this::retire);
    }

    /**
     * Discards a former member's counters. Its removal stays in effect until {@link #MAX_RETIRED} more members have
     * been retired.
     */
    @GuardedBy("this") private void retire(MemberId id) {
        proxies.forgetTraffic(id);
        retired.remove(id);
        retired.add(id);
        if (retired.size() > MAX_RETIRED) {
            MemberId oldest = retired.iterator().next();
            retired.remove(oldest);
            forgetIfUnused(oldest);
        }
    }

    /** Discards all state for a member ID, unless the member is still routed or its removal must stay in effect. */
    @GuardedBy("this") private void forgetIfUnused(MemberId id) {
        if (!state.members.containsKey(id)
                && !state.former.contains(id)
                && !state.changes.removed().contains(id)
                && !retired.contains(id)) {
            confirmed.remove(id);
            names.remove(id);
            proxies.forgetTraffic(id);
            proxies.forgetRemoval(id);
        }
    }
}
