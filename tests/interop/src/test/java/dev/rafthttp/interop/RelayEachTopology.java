package dev.rafthttp.interop;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A topology in which each member has its own host and relay. The members advertise loopback URLs. On each host, the
 * local relay listens on the URLs of the other members and forwards the traffic to them.
 */
final class RelayEachTopology implements Topology {
    private static final String LOOPBACK = "127.0.0.1";
    private static final int FIRST_FRONTEND = 11_380;
    private static final int REAL = 21_380;
    private static final int CLIENT = 2_379;
    private static final int UPLINK = 2_380;
    private static final int NODE = 2_381;

    private final String token;
    private final Path directory;
    private final PeerCertificates certificates;
    private final List<String> common;
    private final Namespaces namespaces = new Namespaces();
    private final Map<String, Relay> relays = new LinkedHashMap<>();
    private final List<MemberUrls> founders = new ArrayList<>();
    private int frontends;

    /** @param common additional options for every relay */
    RelayEachTopology(String token, Path directory, PeerCertificates certificates, String... common) {
        this.common = List.of(common);
        this.token = token;
        this.directory = directory;
        this.certificates = certificates;
    }

    @Override
    public MemberUrls place(String name) {
        Host host = namespaces.host(name);
        return new MemberUrls(
                name,
                host,
                nextFrontend(),
                certificates.url(loopback(REAL)),
                URI.create("http://" + host.address() + ":" + CLIENT));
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
        return member.withFrontend(nextFrontend());
    }

    @Override
    public void start(List<MemberUrls> members) {
        members.forEach(member -> startRelayFor(member, members, List.of()));
        founders.addAll(members);
    }

    @Override
    public void add(MemberUrls member, String id, String clusterId) {
        relays.values().forEach(relay -> putRemoteMember(relay, member, id));
        List<MemberUrls> all = new ArrayList<>(founders);
        all.add(member);
        // The ID of a member added at run time cannot be derived from its URL, so pass the member and cluster IDs.
        startRelayFor(member, all, List.of("--member-ids=" + member.name() + "=" + id, "--cluster-id=" + clusterId));
        // Wait for the relay, because a joining member fetches the member list only once at startup and exits if no
        // peer responds.
        relays.get(member.name()).awaitReady();
    }

    @Override
    public void update(MemberUrls member, String id) {
        relays.forEach((name, relay) -> {
            if (name.equals(member.name())) {
                relay.putMember(id, name, member.frontend(), "target", member.real());
            } else {
                putRemoteMember(relay, member, id);
            }
        });
    }

    @Override
    public void remove(MemberUrls member, String id) {
        relays.forEach((name, relay) -> {
            if (!name.equals(member.name())) {
                relay.deleteMember(id);
            }
        });
    }

    @Override
    public List<Relay> relays() {
        return List.copyOf(relays.values());
    }

    @Override
    public void close() {
        List<AutoCloseable> all = new ArrayList<>(relays.values());
        all.add(namespaces);
        Closeables.closeAll(all);
    }

    private void startRelayFor(MemberUrls member, List<MemberUrls> all, List<String> extraOptions) {
        List<MemberUrls> others =
                all.stream().filter(other -> !other.equals(member)).toList();
        List<String> options = new ArrayList<>(List.of(
                "--initial-cluster=" + MemberUrls.named(all, MemberUrls::frontend),
                "--initial-cluster-token=" + token,
                "--local=" + member.name(),
                "--targets=" + member.name() + "=" + member.real(),
                "--listen-uplink=" + uplink(member),
                "--uplinks=" + MemberUrls.named(others, this::uplink),
                OneRelayTopology.CHECK_SAFETY));
        options.addAll(common);
        options.addAll(extraOptions);
        options.addAll(certificates.relayOptions(
                "relay-" + member.name(), LOOPBACK, member.host().address()));
        relays.put(
                member.name(),
                new Relay(member.host(), loopback(NODE), options, directory.resolve("relay-" + member.name())));
    }

    private void putRemoteMember(Relay relay, MemberUrls member, String id) {
        relay.putMember(id, member.name(), member.frontend(), "uplink", uplink(member));
    }

    private URI uplink(MemberUrls member) {
        return certificates.url(URI.create("http://" + member.host().address() + ":" + UPLINK));
    }

    private URI nextFrontend() {
        return certificates.url(loopback(FIRST_FRONTEND + frontends++));
    }

    private static URI loopback(int port) {
        return URI.create("http://" + LOOPBACK + ":" + port);
    }
}
