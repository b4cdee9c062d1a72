package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.relay.traffic.Traffic;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.eclipse.jetty.server.Handler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, updates and removes the member proxies. Routing follows a single rule: <em>a message sent by member A is
 * forwarded by the transport of A's proxy</em>.
 *
 * <p>This object's lock is held during membership changes, but not while messages are forwarded.
 */
public final class MemberProxies implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberProxies.class);

    private final Topology topology;
    private final Traffic traffic;
    private final RelayThreads threads;

    private final TransportSettings settings;

    /** This relay's pseudonym in the {@code Via} header, unique to each run. */
    private final String relay = "rafthttp-" + UUID.randomUUID();

    private final Duration grace;
    private final Map<MemberId, MemberProxy> proxies = new ConcurrentSkipListMap<>();
    private final RelayEvents events;
    private final Couplings couplings;
    private final SystemScheduler timer = new SystemScheduler("relay-timer");
    private final Map<MemberId, Removal> removed = new ConcurrentSkipListMap<>();

    private final StagingDirectory snapshots;
    private final TargetVerifier verifier;
    private final AtomicReference<@Nullable MemberId> unknownSender = new AtomicReference<>();

    /**
     * @param log receives the events
     * @param grace the close timeout
     * @param settings the settings for every transport
     * @param snapshots stores snapshots until they are forwarded
     */
    public MemberProxies(
            Topology topology,
            Traffic traffic,
            EventLog log,
            RelayThreads threads,
            Duration grace,
            TransportSettings settings,
            StagingDirectory snapshots,
            TargetVerifier verifier) {
        this.topology = topology;
        this.verifier = verifier;
        this.traffic = traffic;
        this.threads = threads;
        this.grace = grace;
        this.settings = settings;

        this.snapshots = snapshots;

        this.events = new RelayEvents(
                log, topology, (task, millis) -> timer.schedule(task, TimeUnit.MILLISECONDS.toNanos(millis)));
        this.couplings =
                new Couplings(topology, id -> Optional.ofNullable(proxies.get(id)), timer, events, new Targets());
    }

    private final class Targets implements Couplings.TargetListener {
        @Override
        public void confirmed(MemberId member) {
            verifier.forget(member);
        }

        @Override
        public void suspected(MemberId member) {
            Optional.ofNullable(proxies.get(member)).ifPresent(proxy -> verifier.check(proxy.member()));
        }
    }

    /**
     * Returns a stage that completes when it is safe to post to the member's next hop. Uplinks are not verified,
     * because the other relay verifies the recipient.
     */
    private CompletionStage<Void> verifyRecipient(MemberId id) {
        MemberProxy proxy = proxies.get(id);
        if (proxy == null || !topology.isDirect(id) || couplings.isAttachedFrom(id)) {
            return RaftCallback.ACCEPTED;
        }
        RelayMember member = proxy.member();
        return verifier.verify(member).thenAccept(verdict -> {
            if (verdict == TargetVerifier.Verdict.MISMATCH) {
                throw misrouted(member);
            }
            if (verdict == TargetVerifier.Verdict.NO_RESPONSE
                    || !proxy.member().nextHop().equals(member.nextHop())) {
                throw PeerException.unreachable(
                        "cannot verify the identity of member " + id + " at " + member.nextHop());
            }
        });
    }

    /**
     * Returns the error for a post whose next hop is the wrong member. It mimics etcd's rejection of a misaddressed
     * stream, because etcd does not check the recipient of a post.
     */
    private PeerException misrouted(RelayMember member) {
        RejectionReason reason = RejectionReason.TO_FIELD_MISMATCH;
        return new PeerException(
                FailureReason.REJECTED,
                "cannot forward to member " + member.id() + ": a different member is listening on " + member.nextHop(),
                new RejectedException(Rejection.parse(
                        topology.cluster(),
                        reason.status(),
                        Map.of(Protocol.CLUSTER_ID, List.of(topology.cluster().toString())),
                        reason.text() + "\n")));
    }

    /** Returns and clears the last unknown member that sent a request to the uplink. */
    public Optional<MemberId> takeUnknownSender() {
        return Optional.ofNullable(unknownSender.getAndSet(null));
    }

    /** Wraps the local member's handler, which serves the uplink, in an {@link UplinkDirectory}. */
    private Handler wrap(MemberId proxied, Handler handler) {
        return topology.isLocal(proxied)
                ? new UplinkDirectory(this::otherUplinks, this::onUnknownSender, handler)
                : handler;
    }

    private Map<MemberId, URI> otherUplinks() {
        return proxies.values().stream()
                .map(MemberProxy::member)
                .filter(member -> !topology.isLocal(member.id()))
                .collect(Collectors.toMap(RelayMember::id, RelayMember::nextHop));
    }

    private void onUnknownSender(MemberId sender) {
        if (!proxies.containsKey(sender)) {
            unknownSender.set(sender);
        }
    }

    /**
     * Checks that a URL is available by binding its port and closing the socket immediately.
     *
     * @throws CannotListenException if the port cannot be bound
     */
    public static void checkCanListen(URI url) {
        UrlHost host = UrlHost.of(url);
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(host.name(), host.port()));
        } catch (IOException e) {
            throw new CannotListenException(url, e);
        }
    }

    /**
     * Checks that the heap can support proxies for these members in addition to the running ones. Each pair of
     * connected members needs two peers, one in each proxy.
     *
     * @throws IllegalStateException if the heap is too small
     */
    public synchronized void checkPeerLimit(Collection<RelayMember> added) {
        List<MemberId> members = new ArrayList<>(proxies.keySet());
        int peers = 0;
        for (RelayMember member : added) {
            for (MemberId other : members) {
                peers += topology.arePeers(member.id(), other) ? 2 : 0;
            }
            members.add(member.id());
        }
        MemoryBudget.ofProcess().checkPeerLimit(peers);
    }

    /**
     * Starts a proxy for each member. On failure, closes all of them.
     *
     * @throws CannotListenException if a URL cannot be bound
     */
    public synchronized void start(Collection<RelayMember> members) {
        try {
            prepare(members);
            proxies.values().forEach(MemberProxy::bind);
            proxies.values().forEach(MemberProxy::start);
        } catch (Throwable e) {
            close();
            throw e;
        }
    }

    /** Creates a proxy for each member, which validates its settings, without binding or dialing. */
    public synchronized void prepare(Collection<RelayMember> members) {
        members.forEach(this::create);
        proxies.values().forEach(proxy -> members.forEach(proxy::putPeer));
    }

    private MemberProxy create(RelayMember member) {
        traffic.register(member.id());
        MessageForwarder messages = new MessageForwarder(
                member.id(), proxies::get, removed::containsKey, () -> verifyRecipient(member.id()), traffic);
        MemberProxy proxy = new MemberProxy(
                member,
                topology,
                traffic,
                messages,
                snapshots,
                sender -> all().stream().anyMatch(each -> sender.isSameProcessAs(each.incarnation())),
                couplings,
                events,
                threads,
                relay,
                grace,
                settings,
                handler -> wrap(member.id(), handler));
        proxies.put(member.id(), proxy);
        return proxy;
    }

    /**
     * Adds or updates a member without disturbing the others.
     *
     * @throws CannotListenException if a frontend cannot be bound, in which case nothing changes
     */
    public synchronized void put(RelayMember member) {
        MemberProxy proxy = proxies.get(member.id());
        if (proxy == null) {
            add(member);
        } else {
            proxy.update(member);
        }
        removed.remove(member.id());
        couplings.removals().forget(member.id());
        for (MemberProxy other : proxies.values()) {
            other.putPeer(member);
        }
        events.memberPut(member, proxy == null);
        LOG.info(
                "{} member {}: frontends {}, next hop {}{}",
                proxy == null ? "added" : "updated",
                member.id(),
                member.frontends(),
                member.nextHop(),
                member.learner() ? ", learner" : "");
    }

    private void add(RelayMember member) {
        MemberProxy proxy = create(member);
        try {
            proxy.bind();
            proxies.values().forEach(other -> proxy.putPeer(other.member()));
            proxy.start();
        } catch (Throwable e) {
            proxies.remove(member.id());
            proxy.close();
            throw e;
        }
    }

    /**
     * Closes a member's proxy and marks the member as removed, so that its future requests are rejected.
     *
     * @param isStored whether the removal is known from the state files, and therefore no event
     */
    public synchronized void remove(Removal removal, boolean isStored) {
        MemberId member = removal.member();
        boolean isFirst = removed.putIfAbsent(member, removal) == null;
        for (MemberProxy other : proxies.values()) {
            other.removePeer(member);
        }
        MemberProxy proxy = proxies.remove(member);
        couplings.forget(member);
        verifier.forget(member);
        if (proxy != null) {
            proxy.close();
            LOG.info("removed member {}", member);
        }
        if (isFirst && !isStored) {
            events.memberRemoved(removal);
        }
    }

    /** Discards the traffic counters of a member that has no proxy. */
    public void forgetTraffic(MemberId member) {
        traffic.forget(member);
        events.forget(member);
    }

    /** Discards the record of a member's removal, so that its requests are treated as those of an unknown member. */
    public synchronized void forgetRemoval(MemberId member) {
        removed.remove(member);
        couplings.removals().forget(member);
    }

    /** Returns whether any link is carrying messages. */
    public boolean isAnyLinkAttached() {
        return couplings.isAnyAttached();
    }

    /** Returns all proxies, ordered by member ID. */
    public List<MemberProxy> all() {
        return new ArrayList<>(proxies.values());
    }

    /**
     * Returns the removed members, ordered by ID. Includes unconfirmed removals that were reported by another member.
     */
    public List<Removal> removed() {
        Map<MemberId, Removal> all = new TreeMap<>(couplings.removals().all());
        all.putAll(removed);
        return new ArrayList<>(all.values());
    }

    /**
     * Returns the transport that sends snapshots over the uplinks, or empty if the relay is standalone or not running.
     */
    public Optional<JettyRaftTransport> uplinks() {
        return topology.local().map(proxies::get).map(MemberProxy::transport);
    }

    /** Returns the threads that forward traffic, by name. Does not lock. */
    public Map<String, Executor> threads() {
        Map<String, Executor> all = new LinkedHashMap<>();
        all.put("thread pool", threads.pool());
        all.put("timer", task -> timer.schedule(task, 0));
        proxies.forEach((id, proxy) ->
                proxy.threads().forEach((name, thread) -> all.put(name + " (proxy for member " + id + ")", thread)));
        return all;
    }

    /** Closes the proxies in parallel, so that their grace periods overlap. */
    @Override
    public synchronized void close() {
        timer.close();
        List<Thread> closing = new ArrayList<>();
        proxies.forEach((id, proxy) -> {
            Thread thread = new Thread(proxy::close, "relay-" + id + "-close");
            thread.setDaemon(true);
            thread.start();
            closing.add(thread);
        });
        try {
            for (Thread thread : closing) {
                thread.join(grace.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        proxies.clear();
    }
}
