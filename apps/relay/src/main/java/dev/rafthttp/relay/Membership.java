package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.Places;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.admin.http.RefusedRequestException;
import dev.rafthttp.admin.state.ChangesFile;
import dev.rafthttp.admin.state.StateFileException;
import dev.rafthttp.relay.proxy.MemberProxies;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The members: at first those of the options, with the changes that were made at run time and kept on disk; later those
 * that the API sets.
 *
 * <p>One change at a time is made, under this object's lock, which is held while names are looked up, member proxies change
 * and the file is written. Readers take no lock: they see the members either before a change or after it.
 */
final class Membership {
    private final LogNames names;
    private final Topology topology;
    private final URI api;
    private final int max;
    private final ChangesFile<RelayMember> file;
    private final MemberProxies proxies;
    private ChangesFile.Changes<RelayMember> changes;

    /** This map is never changed; a new map replaces it. */
    private volatile Map<MemberId, RelayMember> members;

    /**
     * @param names gets the names of the members
     * @throws StateFileException if there is a file of members that cannot be read
     */
    Membership(LogNames names, RelayOptions options, ChangesFile<RelayMember> file, MemberProxies proxies) {
        this.names = names;
        this.topology = options.topology();
        this.api = options.listenNode();
        this.max = options.limits().peers();
        this.file = file;
        this.proxies = proxies;
        this.changes = file.read();
        Map<MemberId, RelayMember> all = new LinkedHashMap<>();
        options.members().forEach(member -> all.put(member.id(), member));
        all.values().forEach(member -> names.put(member.id(), member.name()));
        file.warnOfRemoved(changes, all.keySet());
        all.putAll(changes.put());
        all.keySet().removeAll(changes.removed());
        this.members = all;
        all.values().forEach(member -> names.put(member.id(), member.name()));
    }

    /** Starts the member proxies. */
    synchronized void start() {
        // This must come before any frontend listens.
        changes.removed().forEach(proxies::remove);
        proxies.start(members.values());
    }

    List<RelayMember> all() {
        return List.copyOf(members.values());
    }

    Optional<RelayMember> find(MemberId id) {
        return Optional.ofNullable(members.get(id));
    }

    /** The member with a name. */
    Optional<MemberId> named(String name) {
        return members.values().stream()
                .filter(member -> member.name().equals(name))
                .map(RelayMember::id)
                .findAny();
    }

    /**
     * Adds a member, or changes its name and URLs.
     *
     * @throws IllegalArgumentException if another member has its name or one of its URLs, a next hop would be this
     *     relay itself, or there are too many members
     * @throws CannotListenException if a frontend cannot be bound; nothing has changed then
     * @throws StateFileException if the change cannot be written; nothing has changed then
     */
    synchronized void put(RelayMember member) {
        if (!members.containsKey(member.id()) && members.size() >= max) {
            throw RefusedRequestException.conflict(
                    members.size() + 1 + " members: expected at most " + max + ", the limit of --max-peers");
        }
        for (RelayMember other : members.values()) {
            if (!other.id().equals(member.id())) {
                checkDistinct(member, other);
            }
        }
        checkLeadsElsewhere(member);
        ChangesFile.Changes<RelayMember> next = changes.with(member.id(), member);
        file.write(next);
        try {
            putProxy(member);
        } catch (RuntimeException e) {
            file.write(changes);
            throw e;
        }
        changes = next;
        Map<MemberId, RelayMember> all = new LinkedHashMap<>(members);
        all.put(member.id(), member);
        members = all;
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

    private void checkDistinct(RelayMember member, RelayMember other) {
        if (other.name().equals(member.name())) {
            throw new IllegalArgumentException(
                    "name \"" + member.name() + "\": expected one that member " + other.id() + " does not have");
        }
        for (URI url : topology.listens(other)) {
            if (topology.listens(member).contains(url)) {
                throw new IllegalArgumentException(
                        "URL \"" + url + "\": expected one where the relay does not stand in for" + " member "
                                + other.id() + " (" + other.name() + ")");
            }
        }
    }

    /** Refuses a next hop at which the relay itself listens, even if the URL is written differently. */
    private void checkLeadsElsewhere(RelayMember member) {
        List<URI> frontends = topology.listens(member);
        checkLeadsElsewhere(member, frontends);
        checkLeadsElsewhere(member, List.of(api));
        for (RelayMember other : members.values()) {
            if (!other.id().equals(member.id())) {
                checkLeadsElsewhere(member, topology.listens(other));
                checkLeadsElsewhere(other, frontends);
            }
        }
    }

    private void checkLeadsElsewhere(RelayMember member, List<URI> listeners) {
        for (URI listener : listeners) {
            if (Places.reaches(member.nextHop(), listener)) {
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
        ChangesFile.Changes<RelayMember> next = changes.without(id);
        file.write(next);
        changes = next;
        Map<MemberId, RelayMember> all = new LinkedHashMap<>(members);
        all.remove(id);
        members = all;
        proxies.remove(id);
    }

    @Override
    public String toString() {
        return "members " + members.values();
    }
}
