package dev.rafthttp.relay;

import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.http.ServiceThreads;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.admin.state.StateFileException;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.relay.discovery.MemberListClient;
import dev.rafthttp.relay.proxy.MemberProxies;
import dev.rafthttp.relay.proxy.TargetVerifier;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.relay.traffic.Traffic;
import dev.rafthttp.safety.SafetyReport;
import dev.rafthttp.spi.FileSnapshotStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running relay: its proxies, its members and its API. Started once, by one thread, which also closes it. */
public final class Relay implements Service {
    private static final Logger LOG = LoggerFactory.getLogger(Relay.class);

    private final RelayOptions options;
    private final Directories folders;
    private final RelayThreads threads = new RelayThreads();
    private final Instruments instruments;
    private final Traffic traffic;
    private final MemberListClient memberLists;
    private final TargetVerifier verifier;
    private final MemberProxies proxies;
    private final Membership membership;
    private final Optional<MembershipWatcher> watcher;
    private final AdminApi api;

    /**
     * @throws StateFileException if there is a file of members that cannot be read
     * @throws dev.rafthttp.admin.config.CannotRunException if another process uses its directory, or it cannot be created or
     *     written
     */
    public Relay(RelayOptions options) {
        this(options, any -> {});
    }

    /** @param watch sees every message, in the way of the others: it must not block */
    public Relay(RelayOptions given, Consumer<Message> watch) {
        Map<MemberId, String> names = new ConcurrentHashMap<>();
        options = given.withTopology(given.topology().withMemberNames(id -> names.getOrDefault(id, id.toString())));
        folders = new Directories("the relay of cluster " + options.topology().cluster());
        instruments = Instruments.of(
                options.experiment(), options.topology().local(), routed -> watch.accept(routed.message()));
        traffic = new Traffic(instruments);
        Topology topology = options.topology();
        memberLists = new MemberListClient(
                topology.tls(), topology.forwardProxy(), topology.local().isEmpty(), threads);
        verifier = new TargetVerifier(
                member -> memberLists.identify(member, topology.cluster()),
                options.discovery().isPresent(),
                System::nanoTime);
        proxies = new MemberProxies(
                options.topology(),
                traffic,
                instruments.events(),
                threads,
                options.shutdownGrace(),
                options.transport(),
                instruments.faults(),
                uploads(),
                verifier);
        membership = read(names);
        watcher = options.discovery()
                .map(discovery -> new MembershipWatcher(
                        options,
                        discovery,
                        membership,
                        traffic.raft()::voters,
                        memberLists,
                        verifier,
                        proxies::takeUnknownSender));
        String run = instruments.events().run();
        api = new AdminApi(
                options.api(),
                instruments,
                new RelayStatus(
                        options.topology(),
                        membership,
                        this::unrouted,
                        proxies,
                        traffic,
                        run,
                        options.transport().maxMessageBytes()),
                ServerVersion.DEFAULT,
                new MembersApi(options.topology(), membership, id -> watcher.flatMap(cluster -> cluster.nameOf(id))),
                UnaryOperator.identity(),
                ServiceThreads.named("api"));
    }

    /** The directory for the uploads of other relays, if there are any and the quota is not 0. */
    private Optional<FileSnapshotStore> uploads() {
        long quota = options.storage().snapshotQuota();
        if (options.topology().local().isEmpty() || quota == 0) {
            return Optional.empty();
        }
        try {
            folders.lock(Directories.STATE_DIR, options.storage().stateDir());
            return Optional.of(new FileSnapshotStore(
                    folders.lock(Directories.SNAPSHOT_DIR, options.storage().snapshotDir()), quota));
        } catch (RuntimeException e) {
            folders.close();
            throw e;
        }
    }

    private Membership read(Map<MemberId, String> names) {
        try {
            return new Membership(
                    names,
                    options,
                    folders.lock(Directories.STATE_DIR, options.storage().stateDir()),
                    proxies);
        } catch (CannotRunException e) {
            folders.close();
            proxies.close();
            throw e;
        }
    }

    /**
     * Binds all ports before it dials a member. If another process has one of them, it is most often the same relay.
     *
     * @throws dev.rafthttp.admin.http.CannotListenException if a URL cannot be bound
     */
    @Override
    public void start() {
        api.bind();
        threads.start();
        membership.start();
        watcher.ifPresent(MembershipWatcher::start);
        api.start();
        folders.keep();
        LOG.info(
                "relay of cluster {} {}, members {}, API at {}",
                options.topology().cluster(),
                options.topology()
                        .local()
                        .map(local -> "beside member " + local)
                        .orElse("in front of all members"),
                membership.all(),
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

    /**
     * Makes faults beside those that are there.
     *
     * @param plan as the body of {@code PUT /v1/faults}
     * @throws IllegalArgumentException naming every error
     */
    public void addFaults(JsonObject plan) {
        instruments.faults().orElseThrow().add(plan, membership::named);
    }

    /** Ends all faults. */
    public void endFaults() {
        instruments.faults().orElseThrow().clear();
    }

    /** What was found so far of Raft's safety; empty if nothing is checked. */
    public Optional<SafetyReport> safety() {
        return instruments.safety().report();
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
        watcher.ifPresent(MembershipWatcher::close);
        membership.close();
        // Before the member proxies, whose end would otherwise cause an event for every lane.
        api.close();
        proxies.close();
        memberLists.close();
        threads.close();
        folders.close();
    }
}
