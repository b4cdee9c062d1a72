package dev.rafthttp.interop;

import dev.rafthttp.testkit.FreeUrls;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A topology with a single relay in front of all members, all on the local machine. */
final class OneRelayTopology implements Topology {
    static final String CHECK_SAFETY = "--check-safety";

    private static final String LOOPBACK = "127.0.0.1";

    private final String token;
    private final Path directory;
    private final PeerCertificates certificates;
    private final List<String> extraOptions;
    private final List<Relay> relays = new ArrayList<>();

    /** @param extraOptions additional relay options */
    OneRelayTopology(String token, Path directory, PeerCertificates certificates, String... extraOptions) {
        this.extraOptions = List.of(extraOptions);
        this.token = token;
        this.directory = directory;
        this.certificates = certificates;
    }

    @Override
    public MemberUrls place(String name) {
        return new MemberUrls(name, Host.MACHINE, nextPeerUrl(), nextPeerUrl(), FreeUrls.next());
    }

    private URI nextPeerUrl() {
        return certificates.url(FreeUrls.next());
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
        return member.withFrontend(nextPeerUrl());
    }

    @Override
    public void start(List<MemberUrls> members) {
        List<String> options = new ArrayList<>(List.of(
                "--initial-cluster=" + MemberUrls.named(members, MemberUrls::frontend),
                "--initial-cluster-token=" + token,
                "--targets=" + MemberUrls.named(members, MemberUrls::real)));
        options.addAll(certificates.relayOptions("relay", LOOPBACK));
        options.addAll(extraOptions);
        relays.add(new Relay(Host.MACHINE, FreeUrls.next(), options, directory.resolve("relay")));
    }

    @Override
    public void add(MemberUrls member, String id, String clusterId) {
        putMember(member, id);
    }

    @Override
    public void update(MemberUrls member, String id) {
        putMember(member, id);
    }

    @Override
    public void remove(MemberUrls member, String id) {
        relays.get(0).deleteMember(id);
    }

    @Override
    public List<Relay> relays() {
        return List.copyOf(relays);
    }

    @Override
    public void close() {
        Closeables.closeAll(relays);
    }

    private void putMember(MemberUrls member, String id) {
        relays.get(0).putMember(id, member.name(), member.frontend(), "target", member.real());
    }
}
