package dev.rafthttp.interop;

import static org.awaitility.Awaitility.await;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A topology whose relays discover membership changes from etcd. It uses either one relay for all members on a single
 * host, or one relay per member. Per-member relays start without {@code --initial-cluster}, and only have to be given
 * the uplink URL of each new member.
 */
final class FollowingTopology implements Topology {
    private static final String LOOPBACK = "127.0.0.1";
    private static final int OFFSET = 10_000;
    private static final URI NODE = URI.create("http://" + LOOPBACK + ":2381");

    private final String token;
    private final Path directory;
    private final boolean isRelayPerMember;
    private final PeerCertificates certificates;
    private final Namespaces namespaces = new Namespaces();
    private final Map<String, Host> hosts = new HashMap<>();
    private final Map<String, Relay> relays = new LinkedHashMap<>();
    private final List<Relay> started = new ArrayList<>();
    private final Map<String, MemberUrls> current = new LinkedHashMap<>();
    private int port = 11_380;

    FollowingTopology(String token, Path directory, boolean isRelayPerMember, PeerCertificates certificates) {
        this.token = token;
        this.directory = directory;
        this.isRelayPerMember = isRelayPerMember;
        this.certificates = certificates;
    }

    @Override
    public MemberUrls place(String name) {
        Host host = hosts.computeIfAbsent(isRelayPerMember ? name : "all", namespaces::host);
        port++;
        return new MemberUrls(
                name,
                host,
                url(LOOPBACK, port),
                url(LOOPBACK, port + OFFSET),
                URI.create("http://" + host.address() + ":" + (port + 1_000)));
    }

    @Override
    public PeerCertificates certificates() {
        return certificates;
    }

    @Override
    public List<String> options(MemberUrls member) {
        return certificates.options(member.name(), LOOPBACK);
    }

    @Override
    public MemberUrls move(MemberUrls member) {
        return member.withFrontend(url(LOOPBACK, ++port));
    }

    @Override
    public void start(List<MemberUrls> members) {
        if (isRelayPerMember) {
            members.forEach(member -> current.put(member.name(), member));
            members.forEach(
                    member -> startRelayFor(member, List.of("--targets=" + member.name() + "=" + member.real())));
            return;
        }
        String cluster = MemberUrls.named(members, MemberUrls::frontend);
        start(
                "all",
                members.get(0).host(),
                List.of("--initial-cluster=" + cluster, "--initial-cluster-token=" + token));
    }

    @Override
    public void add(MemberUrls member, String id, String clusterId) {
        if (isRelayPerMember) {
            relays.values().stream()
                    .filter(relay -> relay.process().isAlive())
                    .forEach(relay -> put(relay, member, id));
            current.put(member.name(), member);
            startRelayFor(member, List.of()).awaitReady();
        }
    }

    /**
     * Registers a member with a relay. Retries if the URL is still in use, because a relay does not allow a removed
     * member's URL to be reused until it has confirmed the removal.
     */
    private void put(Relay relay, MemberUrls member, String id) {
        await("relay to accept member " + member.name())
                .atMost(ClusterScenarios.TIMEOUT)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(e -> String.valueOf(e.getMessage()).contains("is already used by member"))
                .untilAsserted(() -> relay.putMember(id, member.name(), member.frontend(), "uplink", uplink(member)));
    }

    private Relay startRelayFor(MemberUrls member, List<String> extraOptions) {
        List<MemberUrls> others =
                current.values().stream().filter(other -> !other.equals(member)).toList();
        List<String> options = new ArrayList<>(List.of(
                "--local=" + member.name(),
                "--listen-uplink=" + uplink(member),
                "--uplinks=" + MemberUrls.named(others, this::uplink)));
        options.addAll(extraOptions);
        return start(member.name(), member.host(), options);
    }

    /** Returns the uplink of a member's own relay. */
    URI uplink(MemberUrls member) {
        return url(member.host().address(), 2_480);
    }

    private Relay start(String name, Host host, List<String> extraOptions) {
        List<String> options = new ArrayList<>(extraOptions);
        options.add("--target-port-offset=" + OFFSET);
        options.addAll(certificates.options("relay-" + name, LOOPBACK, host.address()));
        Relay relay = new Relay(host, NODE, options, directory.resolve("relay-" + name));
        relays.put(name, relay);
        started.add(relay);
        return relay;
    }

    @Override
    public void update(MemberUrls member, String id) {}

    /** Removes a member but leaves its relay running, so that the member can still learn of its removal. */
    @Override
    public void remove(MemberUrls member, String id) {
        relays.remove(member.name());
        current.remove(member.name());
    }

    @Override
    public List<Relay> relays() {
        return List.copyOf(relays.values());
    }

    /** Returns whether each member has its own relay. */
    boolean isRelayPerMember() {
        return isRelayPerMember;
    }

    /** Returns the relay in front of a member. */
    Relay relayOf(String member) {
        return Objects.requireNonNull(relays.get(isRelayPerMember ? member : "all"), member);
    }

    private URI url(String host, int number) {
        return certificates.url(URI.create("http://" + host + ":" + number));
    }

    @Override
    public void close() {
        List<AutoCloseable> all = new ArrayList<>(started);
        all.add(namespaces);
        Closeables.closeAll(all);
    }
}
