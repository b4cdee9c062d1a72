package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/** A restartable relay with discovery enabled and a short polling interval. */
final class DiscoveringRelay implements AutoCloseable {
    private final RelayOptions options;
    private Relay relay;

    DiscoveringRelay(Topology topology, DiscoveryOptions discovery, Identity identity, Path state) {
        options = new RelayOptions(
                topology,
                identity.members(),
                Optional.of(discovery),
                identity.list(),
                ApiSettings.plain(Relays.freeUrl()),
                Duration.ofSeconds(2),
                Storage.in(state),
                Relays.SETTINGS);
        relay = new Relay(options);
        relay.start();
    }

    static DiscoveryOptions discovery(Map<String, List<URI>> targets, OptionalInt offset, Map<String, URI> uplinks) {
        return new DiscoveryOptions(Map.of(), targets, offset, uplinks, Duration.ofMillis(10));
    }

    /** Returns the identity that {@code --initial-cluster} would produce. */
    static Identity derived(Topology topology, RelayMember... members) {
        return new Identity(topology.cluster(), topology.local(), List.of(members), Optional.empty());
    }

    void restart() {
        relay.close();
        relay = new Relay(options);
        relay.start();
    }

    Optional<RelayMember> member(MemberId id) {
        return relay.membership().find(id);
    }

    RelayMember awaitMember(MemberId id) {
        return await().until(() -> member(id), Optional::isPresent).orElseThrow();
    }

    List<JsonObject> status(String field) {
        return Relays.status(options).getAsJsonArray(field).asList().stream()
                .map(JsonElement::getAsJsonObject)
                .toList();
    }

    /** Waits until the member is reported as unrouted and the reason contains the given text. */
    void awaitUnrouted(MemberId id, String text) {
        await().untilAsserted(() -> assertThat(unroutedReason(id)).contains(text));
    }

    private String unroutedReason(MemberId id) {
        return status("unrouted").stream()
                .filter(member -> member.get("id").getAsString().equals(id.toString()))
                .map(member -> member.get("reason").getAsString())
                .collect(Collectors.joining());
    }

    URI api() {
        return options.api().listen();
    }

    /** Sends an API request and returns the raw response. */
    String request(String methodAndPath, String body) {
        try (RawConnection api = RawConnection.to(api())) {
            return api.send(methodAndPath + " HTTP/1.0\nContent-Type: application/json\nContent-Length: "
                                    + body.length() + "\n\n" + body)
                            .headers()
                    + api.rest();
        }
    }

    @Override
    public void close() {
        relay.close();
    }
}
