package dev.rafthttp.relay;

import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.events.EventsApi;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.faults.FaultsApi;
import dev.rafthttp.admin.http.ApiServer;
import dev.rafthttp.admin.http.Health;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.ReaderLimit;
import dev.rafthttp.admin.metrics.MetricsApi;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.safety.SafetyWatch;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.admin.state.StateFileException;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.metrics.export.PrometheusMetrics;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.relay.proxy.MemberProxies;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running relay: its proxies, its members and its API. Started once, by one thread, which also closes it. */
public final class Relay implements Service {
    private static final Logger LOG = LoggerFactory.getLogger(Relay.class);

    private final RelayOptions options;
    private final Directories folders;
    private final RelayThreads threads = new RelayThreads();
    private final PrometheusMetrics metrics = new PrometheusMetrics();
    private final EventLog log = new EventLog();
    private final SafetyWatch safety;
    private final Traffic traffic;
    private final EventsApi events = new EventsApi(log);
    private final Optional<FaultInjector> faults;
    private final MemberProxies proxies;
    private final Membership membership;
    private final Optional<MembershipWatcher> watcher;
    private final Health health;
    private final ApiServer api;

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
        safety = new SafetyWatch(options.experiment(), log);
        traffic = new Traffic(
                metrics::of,
                new Tap(routed -> {
                    watch.accept(routed.message());
                    safety.saw(routed);
                }),
                new RaftObserver(options.topology().local()));
        faults = options.experiment().makesFaults() ? Optional.of(new FaultInjector()) : Optional.empty();
        proxies = new MemberProxies(
                options.topology(),
                traffic,
                log,
                threads,
                options.shutdownGrace(),
                options.transport(),
                faults,
                uploads());
        membership = read(names);
        watcher = options.discovery()
                .map(discovery ->
                        new MembershipWatcher(options, discovery, membership, traffic.raft()::voters, threads));
        MetricsApi metricsApi = new MetricsApi(
                metrics,
                traffic.raft(),
                safety.metrics(RelayMetrics.of(membership, this::unrouted, traffic, proxies)));
        health = new Health(proxies::threads);
        RelayApi handler = new RelayApi(
                options.topology(),
                membership,
                id -> watcher.flatMap(cluster -> cluster.nameOf(id)),
                new RelayStatus(options.topology(), membership, this::unrouted, proxies, traffic, log.run()),
                events,
                traffic.tap(),
                safety,
                new FaultsApi(faults, membership::named),
                proxies::uplinks,
                metricsApi,
                health,
                Json.version(ServerVersion.DEFAULT));
        api = new ApiServer(
                options.api().listen(),
                options.api().token(),
                options.api().tls(),
                new ReaderLimit(
                        ApiSettings.MAX_READERS, handler, Tap.PATH, EventsApi.PATH),
                ApiSettings.MAX_CONNECTIONS);
    }

    /** The directory for the uploads of other relays, if there are any and the quota is not 0. */
    private Optional<FileSnapshotStore> uploads() {
        long quota = options.storage().snapshotQuota();
        if (options.topology().local().isEmpty() || quota == 0) {
            return Optional.empty();
        }
        try {
            folders.take(Directories.STATE_DIR, options.storage().stateDir());
            return Optional.of(new FileSnapshotStore(
                    folders.take(Directories.SNAPSHOT_DIR, options.storage().snapshotDir()), quota));
        } catch (RuntimeException e) {
            folders.close();
            throw e;
        }
    }

    private Membership read(Map<MemberId, String> names) {
        try {
            return new Membership(names, options, folders.take(Directories.STATE_DIR, options.storage().stateDir()), proxies);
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
        health.start();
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
        health.drain();
        log.draining(grace());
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
        faults.orElseThrow().add(plan, membership::named);
    }

    /** Ends all faults. */
    public void endFaults() {
        faults.orElseThrow().clear();
    }

    /** What was found so far of Raft's safety; empty if nothing is checked. */
    public Optional<SafetyReport> safety() {
        return safety.report();
    }

    Membership membership() {
        return membership;
    }

    private List<Unrouted> unrouted() {
        return watcher.map(MembershipWatcher::unrouted).orElse(List.of());
    }

    Traffic traffic() {
        return traffic;
    }

    @Override
    public void close() {
        health.close();
        watcher.ifPresent(MembershipWatcher::close);
        membership.close();
        // Before the member proxies, whose end would otherwise cause an event for every lane.
        events.close();
        traffic.tap().close();
        api.close();
        faults.ifPresent(FaultInjector::close);
        proxies.close();
        threads.close();
        folders.close();
    }

    @Override
    public String toString() {
        return "relay of cluster " + options.topology().cluster() + ", " + membership;
    }
}
