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
 * How a relay that follows its cluster finds the way to each member. Immutable.
 *
 * @param initial the frontends in {@code --initial-cluster}, by name
 * @param targets where members may listen, by name or ID, the preferred URL first
 * @param portOffset a member may also listen at its peer URL with this added to the port; empty: there is no such rule
 * @param uplinks where the relays of the other members listen, by name or ID
 * @param interval the pause between two questions to a target
 */
public record DiscoveryOptions(
        Map<String, List<URI>> initial,
        Map<String, List<URI>> targets,
        OptionalInt portOffset,
        Map<String, URI> uplinks,
        Duration interval) {
    /** As long as etcd's election timeout, and about as long as a member needs to start. */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The highest port, and so the largest offset. */
    public static final int MAX_PORT = 65_535;

    /** Where a member may listen: as the options say, then by the rule. */
    public List<URI> targetsOf(String name, ListedMember member) {
        return Stream.of(
                        targets.getOrDefault(name, List.of()),
                        targets.getOrDefault(member.id().toString(), List.of()),
                        byRule(member))
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    /** The configured uplink of a member's relay. */
    public Optional<URI> uplinkOf(String name, MemberId id) {
        return Optional.ofNullable(uplinks.getOrDefault(id.toString(), uplinks.get(name)));
    }

    private List<URI> byRule(ListedMember member) {
        return portOffset.stream()
                .boxed()
                .flatMap(offset -> member.peerUrls().stream().flatMap(url -> shifted(url, offset).stream()))
                .toList();
    }

    /** The URL with an offset added to its port; empty if that is no port. */
    public static Optional<URI> shifted(URI url, int offset) {
        UrlHost host = UrlHost.of(url);
        int port = host.port() + offset;
        return port < 1 || port > MAX_PORT
                ? Optional.empty()
                : Optional.of(URI.create(url.getScheme() + "://" + host.name() + ":" + port));
    }

    /** The name that {@code --initial-cluster} has for a member's peer URL. One that replaces another often takes its place. */
    public Optional<String> initialNameOf(ListedMember member) {
        return initial.entrySet().stream()
                .filter(named -> !Collections.disjoint(named.getValue(), member.peerUrls()))
                .map(Map.Entry::getKey)
                .findFirst();
    }
}
