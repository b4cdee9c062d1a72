package dev.rafthttp.kvstore.kv;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.dashboard.Dashboard;
import dev.rafthttp.kvstore.command.FatalException;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A cluster whose members all run in this process on free loopback ports. A restarted member keeps its address and its
 * store. The stores are in a temporary directory, which is deleted with the cluster.
 *
 * <p>A single thread must start, kill, restart and close the members. All other methods are thread-safe.
 */
public final class KvCluster implements AutoCloseable {
    /** An arbitrary nonzero cluster ID. */
    private static final ClusterId CLUSTER = new ClusterId(0xdeb0);

    // Ports are chosen below the ephemeral range, so that no outgoing connection can occupy a stopped member's port.
    private static final int MIN_PORT = 8_200;
    private static final int MAX_PORT = 10_000;

    private final RaftGroup group;
    private final SortedMap<MemberId, URI> peerUrls;
    private final Random random;
    private final Path directory;
    private final Map<MemberId, MemberStore> stores = new HashMap<>();
    private final SortedMap<MemberId, KvNode> running = new ConcurrentSkipListMap<>();
    private final SortedMap<MemberId, URI> kvUrls;
    private final SortedMap<MemberId, URI> dashboardUrls;
    private final Map<MemberId, KvServer> kvServers = new HashMap<>();
    private final Function<MemberId, TransportListener> listeners;
    private final CompletableFuture<RaftTransportException> failure = new CompletableFuture<>();

    /**
     * @param size the number of members, which are numbered from 1
     * @param seed the random seed for election timeouts
     * @param serving whether each member also serves its keys over HTTP
     * @param hasDashboards whether each member serves a dashboard
     * @param listeners returns the listener for each new transport of a member
     */
    public KvCluster(
            int size,
            long seed,
            boolean serving,
            boolean hasDashboards,
            Function<MemberId, TransportListener> listeners) {
        this.listeners = listeners;
        List<MemberId> members =
                LongStream.rangeClosed(1, size).mapToObj(MemberId::new).toList();
        List<URI> free = freeUrls(3 * size);
        this.peerUrls = urls(members, free.subList(0, size));
        this.group = new RaftGroup(
                CLUSTER,
                peerUrls.entrySet().stream()
                        .map(member -> new MemberEndpoint(member.getKey(), List.of(member.getValue())))
                        .toList());
        this.kvUrls = serving ? urls(members, free.subList(size, 2 * size)) : Collections.emptySortedMap();
        this.dashboardUrls =
                hasDashboards ? urls(members, free.subList(2 * size, 3 * size)) : Collections.emptySortedMap();
        this.random = new Random(seed);
        try {
            directory = Files.createTempDirectory("rafthttp-demo");
        } catch (IOException e) {
            throw new FatalException("cannot create a temporary directory: " + e, e);
        }
    }

    private static List<URI> freeUrls(int count) {
        return ThreadLocalRandom.current()
                .ints(MIN_PORT, MAX_PORT)
                .limit(MAX_PORT - MIN_PORT)
                .distinct()
                .filter(port -> reserve(port) && isFree(port))
                .limit(count)
                .mapToObj(port -> URI.create("http://127.0.0.1:" + port))
                .toList();
    }

    /**
     * Keeps a cluster in another process from choosing a port before its member listens. Closing the server side of a
     * connection first leaves the port in TIME_WAIT for about a minute. Only sockets with SO_REUSEADDR can bind it.
     */
    private static boolean reserve(int port) {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket listener = new ServerSocket()) {
            listener.setReuseAddress(false);
            listener.bind(new InetSocketAddress(loopback, port), 1);
            listener.setReuseAddress(true);
            try (Socket client = new Socket(loopback, port);
                    Socket closedFirst = listener.accept()) {
                return closedFirst.isConnected() && client.isConnected();
            }
        } catch (IOException inUse) {
            return false;
        }
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException inUse) {
            return false;
        }
    }

    private static SortedMap<MemberId, URI> urls(List<MemberId> members, List<URI> free) {
        SortedMap<MemberId, URI> urls = new TreeMap<>();
        for (int i = 0; i < members.size(); i++) {
            urls.put(members.get(i), free.get(i));
        }
        return urls;
    }

    /** Returns each member's peer URL. */
    public SortedMap<MemberId, URI> peerUrls() {
        return Collections.unmodifiableSortedMap(peerUrls);
    }

    /** Returns each member's client URL, or an empty map if HTTP serving is disabled. */
    public SortedMap<MemberId, URI> kvUrls() {
        return Collections.unmodifiableSortedMap(kvUrls);
    }

    /** Returns the URL of each member's dashboard, or an empty map if there are none. */
    public SortedMap<MemberId, URI> dashboardUrls() {
        return Collections.unmodifiableSortedMap(dashboardUrls);
    }

    /** Returns a future that completes with the cause when any member stops by itself. */
    public CompletableFuture<RaftTransportException> failure() {
        return failure;
    }

    /** Starts every member. */
    public void start() {
        peerUrls.keySet().forEach(this::startMember);
    }

    /** Returns the running members, ordered by ID. */
    public Collection<KvNode> running() {
        return running.values();
    }

    /** Returns the current leader. If several members claim leadership, returns the one with the highest term. */
    public Optional<KvNode> leader() {
        return running.values().stream().filter(KvNode::isLeader).max(Comparator.comparingInt(KvNode::term));
    }

    /** Kills a running member and keeps its persistent state. Safe to call while clients are using the member. */
    public void kill(MemberId id) {
        KvNode node = running.get(id);
        if (node == null) {
            throw new IllegalArgumentException("member " + id + " is not running");
        }
        node.close();
        stopServing(id);
        running.remove(id);
    }

    /** Restarts a killed member with its previous address and persistent state. */
    public KvNode restart(MemberId id) {
        if (running.containsKey(id)) {
            throw new IllegalArgumentException("member " + id + " is already running");
        }
        return startMember(id);
    }

    @Override
    public void close() {
        running.values().forEach(KvNode::close);
        running.keySet().forEach(this::stopServing);
        running.clear();
        try {
            for (MemberStore store : stores.values()) {
                store.close();
            }
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        } catch (IOException e) {
            throw new FatalException("cannot delete " + directory + ": " + e, e);
        }
    }

    private KvNode startMember(MemberId id) {
        KvNode node = new KvNode(
                group,
                id,
                stores.computeIfAbsent(id, this::createStore).storage(),
                member -> member.onFailure(failure::complete).transport(transport -> configure(id, transport)),
                new Random(random.nextLong()));
        node.start();
        running.put(id, node);
        URI kvUrl = kvUrls.get(id);
        if (kvUrl != null) {
            KvServer server = new KvServer(id, kvUrl);
            server.serve(node, id.toString(), kvUrls);
            kvServers.put(id, server);
            server.start();
        }
        return node;
    }

    private void configure(MemberId id, JettyRaftTransport.Builder transport) {
        transport.listener(listeners.apply(id));
        URI dashboard = dashboardUrls.get(id);
        if (dashboard != null) {
            Dashboard.builder(dashboard.getHost(), dashboard.getPort()).addTo(transport);
        }
    }

    private void stopServing(MemberId id) {
        KvServer server = kvServers.remove(id);
        if (server != null) {
            server.close();
        }
    }

    private MemberStore createStore(MemberId id) {
        try {
            return MemberStore.create(directory.resolve(id.toString()), CLUSTER, id);
        } catch (IOException e) {
            throw new FatalException(String.valueOf(e.getMessage()), e);
        }
    }

    @Override
    public String toString() {
        return "members " + peerUrls.keySet() + ", running " + running.values();
    }
}
