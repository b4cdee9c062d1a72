package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.admin.http.ServiceThreads;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.admin.state.SnapshotSpace;
import dev.rafthttp.admin.state.StateFileException;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.relay.discovery.MemberListClient;
import dev.rafthttp.relay.proxy.MemberProxies;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.TargetVerifier;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.relay.traffic.Traffic;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The relay service, which owns the member proxies, the membership and the API. Must be started once and closed by the
 * same thread.
 */
public final class Relay implements Service {
    private static final Logger LOG = LoggerFactory.getLogger(Relay.class);

    private final RelayOptions options;

    /** Filled by the membership. */
    private final Map<MemberId, String> names = new ConcurrentHashMap<>();

    private final Directories directories;
    private final RelayThreads threads = new RelayThreads();

    private final Traffic traffic;
    private final MemberListClient memberLists;
    private final TargetVerifier verifier;
    private final MemberProxies proxies;
    private final Membership membership;
    private final Optional<MembershipWatcher> watcher;
    private final AdminApi api;

    /**
     * @throws StateFileException if a state file cannot be read
     * @throws dev.rafthttp.admin.config.CannotRunException if the state or snapshot directory is locked or not writable
     */
    public Relay(RelayOptions options) {
        this(options, Instruments.of(options.topology().local()));
    }

    /** @param instruments created for the topology's local member, if it has one */
    public Relay(RelayOptions options, Instruments instruments) {
        this(
                options,
                instruments,
                new Directories("the relay for cluster " + options.topology().cluster()));
    }

    /**
     * Throws and logs what a start would without a member, but binds, locks and changes nothing.
     *
     * @return the state of the peer TLS files
     */
    public static List<TlsStatus> check(RelayOptions options, Instruments instruments) {
        try (Relay relay = new Relay(options, instruments, Directories.dryRun())) {
            relay.membership.checkPeerLimit();
            relay.proxies.prepare(relay.membership.all());
            relay.membership.warnOfPlainPorts();
            return relay.proxies.all().stream()
                    .map(proxy -> proxy.status().tls())
                    .toList();
        }
    }

    private Relay(RelayOptions initialOptions, Instruments instruments, Directories directories) {
        options = initialOptions.withTopology(
                initialOptions.topology().withMemberNames(id -> names.getOrDefault(id, id.toString())));
        this.directories = directories;

        traffic = new Traffic(instruments);
        Topology topology = options.topology();
        memberLists = new MemberListClient(
                topology.tls(), topology.forwardProxy(), topology.local().isEmpty(), threads);
        verifier = new TargetVerifier(
                member -> memberLists.identify(member, topology.cluster()),
                options.discovery().isPresent(),
                System::nanoTime);
        StagingDirectory snapshots = openSnapshotDirectory();
        proxies = new MemberProxies(
                options.topology(),
                traffic,
                instruments.events(),
                threads,
                options.shutdownGrace(),
                options.transport(),
                snapshots,
                verifier);
        membership = read();
        watcher = options.discovery()
                .map(discovery -> new MembershipWatcher(
                        options,
                        discovery,
                        membership,
                        traffic.raft()::voters,
                        memberLists,
                        verifier,
                        proxies::takeUnknownSender));
        api = new AdminApi(
                options.api(),
                instruments,
                new RelayStatus(
                        options.topology(),
                        membership,
                        names,
                        this::unrouted,
                        proxies,
                        traffic,
                        new SnapshotSpace(snapshots),
                        instruments,
                        options.transport().maxMessageBytes()),
                ServerVersion.DEFAULT,
                new MembersApi(options.topology(), membership, watcher),
                ServiceThreads.named("api"));
    }

    private StagingDirectory openSnapshotDirectory() {
        Storage storage = options.storage();
        try {
            directories.lock(Directories.STATE_DIR, storage.stateDir());
            return new StagingDirectory(directories.openSnapshots(storage.snapshotDir(), storage.snapshotQuota()));
        } catch (RuntimeException e) {
            directories.close();
            throw e instanceof UncheckedIOException ? new CannotRunException(String.valueOf(e.getMessage()), e) : e;
        }
    }

    private Membership read() {
        try {
            return new Membership(
                    names,
                    options,
                    directories.lock(Directories.STATE_DIR, options.storage().stateDir()),
                    proxies);
        } catch (CannotRunException e) {
            directories.close();
            proxies.close();
            throw e;
        }
    }

    /**
     * Starts the relay. Binds all ports before dialing, so that a duplicate process fails without disturbing the
     * members.
     *
     * @throws dev.rafthttp.admin.http.CannotListenException if a URL cannot be bound
     */
    @Override
    public void start() {
        Interrupts.deferDuring(this::startComponents);
    }

    private void startComponents() {
        api.bind();
        threads.start();
        membership.start();
        watcher.ifPresent(MembershipWatcher::start);
        api.start();
        directories.keep();
        LOG.info(
                "started relay for cluster {} ({}) with members {}; API listening on {}",
                options.topology().cluster(),
                options.topology().local().map(local -> "local member " + local).orElse("standalone"),
                membership.all().stream().map(RelayMember::name).toList(),
                options.api().listen());
    }

    @Override
    public void drain() {
        api.drain(grace());
    }

    @Override
    public boolean isAttached() {
        return proxies.isAnyLinkAttached();
    }

    @Override
    public Duration grace() {
        return options.shutdownGrace();
    }

    @Override
    public Optional<String> nameOf(MemberId member) {
        return Optional.ofNullable(names.get(member));
    }

    Membership membership() {
        return membership;
    }

    private List<Unrouted> unrouted() {
        return watcher.map(MembershipWatcher::unrouted)
                .orElseGet(() -> membership.all().stream()
                        .filter(verifier::isMisrouted)
                        .map(Unrouted::misrouted)
                        .toList());
    }

    Traffic traffic() {
        return traffic;
    }

    @Override
    public void close() {
        Interrupts.runUninterruptibly("close-relay", this::closeComponents);
    }

    private void closeComponents() {
        watcher.ifPresent(MembershipWatcher::close);
        membership.close();
        // Close the API first. Otherwise, closing the proxies would publish an event for every lane.
        api.close();
        proxies.close();
        memberLists.close();
        threads.close();
        directories.close();
    }
}
