package dev.rafthttp.relay.discovery;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.net.UrlHost;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * The settings for discovering members and their next hops. Immutable.
 *
 * @param initial the frontends from {@code --initial-cluster}, by name
 * @param targets the candidate targets by member name or ID, in order of preference
 * @param portOffset if present, added to the port of each peer URL to derive another candidate target
 * @param uplinks the uplink URLs of the other relays, by member name or ID
 * @param interval the delay between polls
 */
public record DiscoveryOptions(
        Map<String, List<URI>> initial,
        Map<String, List<URI>> targets,
        OptionalInt portOffset,
        Map<String, URI> uplinks,
        Duration interval) {
    /**
     * The default polling interval. It matches etcd's election timeout and is roughly the time that a member takes to
     * start.
     */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The highest TCP port, and therefore the maximum offset. */
    public static final int MAX_PORT = 65_535;

    /** Returns the member's candidate targets: the configured ones, then those derived from the port offset. */
    public List<URI> targetsOf(String name, ListedMember member) {
        return Stream.of(
                        targets.getOrDefault(name, List.of()),
                        targets.getOrDefault(member.id().toString(), List.of()),
                        offsetTargets(member))
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    /** Returns the configured uplink of the member's relay. */
    public Optional<URI> uplinkOf(String name, MemberId id) {
        return Optional.ofNullable(uplinks.getOrDefault(id.toString(), uplinks.get(name)));
    }

    private List<URI> offsetTargets(ListedMember member) {
        return portOffset.stream()
                .boxed()
                .flatMap(offset -> member.peerUrls().stream().flatMap(url -> shifted(url, offset).stream()))
                .toList();
    }

    /** Returns the URL with the offset added to its port, or empty if the port would be out of range. */
    public static Optional<URI> shifted(URI url, int offset) {
        UrlHost host = UrlHost.of(url);
        int port = host.port() + offset;
        return port < 1 || port > MAX_PORT
                ? Optional.empty()
                : Optional.of(URI.create(url.getScheme() + "://" + host.name() + ":" + port));
    }

    /**
     * Returns the name that {@code --initial-cluster} assigns to the member's peer URL. A replacement member often
     * reuses its predecessor's name and URL.
     */
    public Optional<String> initialNameOf(ListedMember member) {
        return initial.entrySet().stream()
                .filter(named -> !Collections.disjoint(named.getValue(), member.peerUrls()))
                .map(Map.Entry::getKey)
                .findFirst();
    }
}
