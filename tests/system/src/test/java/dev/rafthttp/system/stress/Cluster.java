package dev.rafthttp.system.stress;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static java.util.stream.Collectors.joining;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.system.stress.LibraryMember.ClosedStream;
import dev.rafthttp.system.stress.Scenario.Stall;
import dev.rafthttp.system.stress.Scenario.Topology;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.SidecarLauncher;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.MessageLoad;
import dev.rafthttp.zstd.ZstdCompression;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.stream.LongStream;

/** Starts and connects the process under test, the hub and the peers of a scenario. */
final class Cluster implements AutoCloseable {
    private static final ClusterId ID = new ClusterId(0xcafe);

    /**
     * The timeout is long so that streams do not time out on a busy machine, and so that messages queued for frozen
     * peers are not discarded during the flood.
     */
    private static final Duration UNREACHABLE_TIMEOUT = Duration.ofSeconds(60);

    /**
     * The addresses of a member.
     *
     * @param own the URL of the member's own transport, if it has one
     * @param frontend the URL on which the process under test listens on the member's behalf, if any
     */
    private record Address(MemberId id, URI own, URI frontend) {}

    final Subject subject;

    /** Checks the heartbeats and votes of all members. */
    final MessageLoad heartbeats = new MessageLoad();

    private final Scenario scenario;
    private final Path directory;
    private final Optional<PeerTls> tls;
    private final Address hubAddress;
    private final List<Address> peerAddresses;

    /** The hub, followed by the peers. */
    private final List<Member> members = new ArrayList<>();

    private final ExecutorService raftThread = Executors.newSingleThreadExecutor();

    private volatile boolean hasStalled;

    /** Starts the process under test. */
    Cluster(Scenario scenario, Path home, Path directory) {
        this.scenario = scenario;
        this.directory = directory;
        tls = scenario.tls()
                ? Optional.of(new TestCa("stress").mutual(directory, "member", "127.0.0.1"))
                : Optional.empty();
        hubAddress = newAddress(1);
        peerAddresses = LongStream.range(2, 2 + scenario.peers().size())
                .mapToObj(this::newAddress)
                .toList();
        subject = new Subject(home, directory, scenario, arguments());
    }

    private Address newAddress(long id) {
        return new Address(new MemberId(id), newUrl(), newUrl());
    }

    private URI newUrl() {
        return URI.create((scenario.tls() ? "https" : "http") + "://127.0.0.1:"
                + FreeUrls.next().getPort());
    }

    private List<String> arguments() {
        List<String> arguments = scenario.topology() == Topology.SIDECAR ? sidecarArguments() : relayArguments();
        arguments.add("--peer-unreachable-timeout=" + UNREACHABLE_TIMEOUT.toSeconds() + "s");
        if (scenario.compression()) {
            arguments.add("--peer-compression=zstd");
        }
        tls.ifPresent(files -> arguments.addAll(List.of(
                "--peer-cert-file=" + certFile(files),
                "--peer-key-file=" + keyFile(files),
                "--peer-trusted-ca-file=" + files.trustedCaFile().orElseThrow(),
                "--peer-client-cert-auth",
                "--node-allow-unauthenticated-clients")));
        return arguments;
    }

    private List<String> sidecarArguments() {
        SidecarLauncher sidecar = SidecarLauncher.member(hubAddress.id().toString(), ID.toString())
                .options("--peer-dialect=" + scenario.dialect().label())
                .peer(hubAddress.id().toString(), hubAddress.frontend());
        peerAddresses.forEach(peer -> sidecar.peer(peer.id().toString(), peer.own()));
        return new ArrayList<>(sidecar.arguments());
    }

    private List<String> relayArguments() {
        List<Address> all = new ArrayList<>(peerAddresses);
        all.add(hubAddress);
        List<String> arguments =
                new ArrayList<>(List.of("relay", "--follow-members=false", "--member-ids=" + byName(all, Address::id)));
        arguments.add("--cluster-id=" + ID);
        arguments.add("--state-dir=" + directory.resolve("state"));
        if (scenario.topology() == Topology.RELAY_ALONE) {
            arguments.add("--initial-cluster=" + byName(all, Address::frontend));
            arguments.add("--targets=" + byName(all, Address::own));
        } else {
            // The peers connect to the hub through the relay's uplink, so the hub's advertised URL is never used.
            arguments.add("--initial-cluster=" + byName(peerAddresses, Address::frontend) + ",m1=" + newUrl());
            arguments.add("--local=m1");
            arguments.add("--listen-uplink=" + hubAddress.frontend());
            arguments.add("--targets=m1=" + hubAddress.own());
            arguments.add("--uplinks=" + byName(peerAddresses, Address::own));
        }
        return arguments;
    }

    private static String byName(List<Address> addresses, Function<Address, Object> value) {
        return addresses.stream()
                .map(address -> "m" + address.id() + "=" + value.apply(address))
                .collect(joining(","));
    }

    /**
     * Starts the hub and the peers.
     *
     * @param limit the message size limit of the process under test
     */
    void startMembers(int limit) throws IOException {
        if (scenario.topology() == Topology.SIDECAR) {
            members.add(new SidecarNode(hubAddress.id(), ID, scenario, subject.api, heartbeats));
        } else {
            JettyRaftTransport.Builder hub = builder(hubAddress, Dialect.ETCD, limit);
            peerAddresses.forEach(peer -> hub.peer(peer.id(), peer.frontend().toString()));
            members.add(new LibraryMember(
                    hubAddress.id(), scenario.hubStalls() ? Stall.BACKPRESSURE : Stall.NONE, hub, heartbeats));
        }
        for (int i = 0; i < peerAddresses.size(); i++) {
            Address address = peerAddresses.get(i);
            JettyRaftTransport.Builder peer = builder(address, scenario.dialect(), limit)
                    .peer(hubAddress.id(), hubAddress.frontend().toString());
            // The queues of a stalled member's executor would absorb the flood that is meant for the process under
            // test.
            if (scenario.peers().get(i) == Stall.NONE && i % 2 == 0) {
                peer.callbackExecutor(raftThread);
            }
            members.add(new LibraryMember(address.id(), scenario.peers().get(i), peer, heartbeats));
        }
    }

    private JettyRaftTransport.Builder builder(Address address, Dialect dialect, int limit) {
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(address.id(), ID)
                .listen(address.own().getHost(), address.own().getPort())
                .peerDialect(dialect)
                // Give each member its own memory budget, so that a frozen member cannot hold memory that the others
                // need.
                .maxMemoryBytes(MemoryBudget.ofProcess().maxBytes())
                .groups(scenario.groups() > 0)
                .snapshotReceiver(new FileSnapshotStore(directory.resolve("member-" + address.id())))
                .unreachableTimeout(UNREACHABLE_TIMEOUT);
        tls.ifPresent(builder::tls);
        if (dialect == Dialect.ETCD) {
            // Set the message size limit explicitly, because the etcd dialect cannot negotiate it.
            builder.maxMessageBytes(limit);
        } else if (scenario.compression()) {
            builder.compression(new ZstdCompression());
        }
        return builder;
    }

    /** Returns the links from the hub to each peer. The first link leads to a peer that never stalls. */
    List<Link> outbound() {
        return members.stream()
                .skip(1)
                .map(peer -> new Link(members.get(0), peer))
                .toList();
    }

    /** Returns the links from each peer to the hub, in the same order as the outbound links. */
    List<Link> inbound() {
        return members.stream()
                .skip(1)
                .map(peer -> new Link(peer, members.get(0)))
                .toList();
    }

    List<Link> links() {
        List<Link> links = new ArrayList<>(outbound());
        links.addAll(inbound());
        return links;
    }

    boolean isConnected() {
        return members.stream().allMatch(member -> !(member instanceof LibraryMember library) || library.isConnected());
    }

    void clearClosedStreams() {
        members.stream().skip(1).forEach(peer -> ((LibraryMember) peer).clearClosedStreams());
    }

    void beginStalls() {
        hasStalled = true;
        members.forEach(Member::beginStall);
    }

    void endStalls() {
        members.forEach(Member::endStall);
    }

    /**
     * Returns the first few streams that closed unexpectedly. Checking only the peers is sufficient, because a relay
     * closes both halves of a stream.
     */
    List<ClosedStream> unexpectedlyClosedStreams() {
        return members.stream()
                .skip(1)
                .flatMap(peer -> ((LibraryMember) peer)
                        .closedStreams(hubAddress.id()).stream()
                                .filter(stream -> !(hasStalled && mayClose(peer, stream))))
                .limit(4)
                .toList();
    }

    /**
     * Returns whether a stream is allowed to close. If the receiver has stopped reading, the process under test may
     * reset the stream to free the memory of a partially written message. On a busy machine, even a healthy receiver
     * can pause long enough to cause such a reset, so the close is also allowed if the log shows that this happened.
     */
    private boolean mayClose(Member peer, ClosedStream stream) {
        Member receiver = stream.direction() == Direction.INBOUND ? peer : members.get(0);
        if (peer.stall == Stall.FREEZE) {
            return true;
        }
        return stream.type() == StreamType.MSGAPP
                && (receiver.stall == Stall.BACKPRESSURE
                        || subject.process.output().contains("while the peer was not reading"));
    }

    @Override
    public void close() {
        heartbeats.close();
        subject.close();
        members.parallelStream().forEach(Member::close);
        raftThread.shutdown();
    }
}
