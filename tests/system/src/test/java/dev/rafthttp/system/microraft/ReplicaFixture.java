package dev.rafthttp.system.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.dashboard.Dashboard;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftGroups;
import dev.rafthttp.microraft.MicroRaftMember;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.ReplicaStorage;
import dev.rafthttp.microraft.fixture.Leaders;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.TcpProxy;
import dev.rafthttp.transport.JettyRaftTransport;
import io.microraft.MembershipChangeMode;
import io.microraft.Ordered;
import io.microraft.RaftConfig;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.report.RaftNodeReportListener;
import io.microraft.statemachine.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** Runs the replicas of one group in each of the ways that the adapter offers. Members 1 to 3 are the founders. */
abstract class ReplicaFixture extends SidecarFixture {
    static final int MAX_MESSAGE_BYTES = 64 << 10;
    static final long GROUP = 7;
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    final List<RaftTransportException> failures = new CopyOnWriteArrayList<>();
    OperationCodec codec = OperationCodec.strings();
    RaftNodeReportListener listener = report -> {};
    RaftConfig config = config().build();
    Consumer<Journal> onNewJournal = journal -> {};

    /** The founders that the members are told when they start. */
    List<Integer> founders = List.of(1, 2, 3);

    private final Setup setup;

    /** Where the members listen that are behind a proxy. */
    private final Map<Integer, URI> hidden = new HashMap<>();

    private final List<MemberEndpoint> endpoints = LongStream.rangeClosed(1, 4)
            .mapToObj(id -> MemberEndpoint.of(id, FreeUrls.next().toString()))
            .toList();
    private final Map<Integer, URI> dashboards = new HashMap<>();
    private final Map<Integer, URI> sidecars = new HashMap<>();
    private final Map<Integer, MemberStore> stores = new HashMap<>();
    private final Map<Integer, Member> members = new HashMap<>();

    enum Setup {
        MEMBER,
        GROUP,
        MEMBER_BEHIND_SIDECAR,
        GROUP_BEHIND_SIDECAR
    }

    /** What a {@link MicroRaftMember} and a group of {@link MicroRaftGroups} have in common. */
    record Member(
            RaftNode node,
            Journal journal,
            BooleanSupplier caughtUp,
            Supplier<CompletableFuture<Void>> transfer,
            Runnable close,
            Function<String, CompletableFuture<Ordered<Object>>> replicate,
            Function<String, CompletableFuture<Ordered<Object>>> query,
            @Nullable MicroRaftGroups groups) {}

    ReplicaFixture(Setup setup) {
        this.setup = setup;
    }

    static RaftConfig.RaftConfigBuilder config() {
        return RaftConfig.newBuilder()
                .setLeaderElectionTimeoutMillis(300)
                .setLeaderHeartbeatPeriodSecs(1)
                .setLeaderHeartbeatTimeoutSecs(20);
    }

    /** Gives a member that has stopped an empty disk. */
    void loseDisk(int id) {
        stores.remove(id);
    }

    private ReplicaStorage storage(int id) {
        return store(id).storage();
    }

    MemberStore store(int id) {
        return stores.computeIfAbsent(id, this::openStore);
    }

    private MemberStore openStore(int id) {
        try {
            MemberStore store = MemberStore.create(
                    Files.createTempDirectory(directory, "store"),
                    Sidecars.CLUSTER,
                    endpoint(id).id());
            running.add(store);
            return store;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Puts a proxy at the URL of a member that has yet to start. The member's own streams do not pass through it. */
    TcpProxy proxyFor(int id) {
        hidden.put(id, FreeUrls.next());
        TcpProxy proxy = new TcpProxy(endpoint(id).urls().get(0).getPort(), listenUrl(id));
        running.add(proxy);
        return proxy;
    }

    private URI listenUrl(int id) {
        return hidden.getOrDefault(id, endpoint(id).urls().get(0));
    }

    /** Starts the founders, and makes member 1 their leader. */
    void startFounders() {
        List.of(1, 2, 3).forEach(this::start);
        eventually().until(() -> members.values().stream().allMatch(member -> member.caughtUp.getAsBoolean()));
        lead(1);
    }

    Member start(int id) {
        boolean hasSidecar = setup == Setup.MEMBER_BEHIND_SIDECAR || setup == Setup.GROUP_BEHIND_SIDECAR;
        URI sidecar = hasSidecar ? sidecars.computeIfAbsent(id, this::startSidecar) : null;
        Member member = setup == Setup.MEMBER || setup == Setup.MEMBER_BEHIND_SIDECAR
                ? startMember(id, sidecar)
                : startGroups(id, sidecar);
        running.add(0, member.close::run);
        members.put(id, member);
        return member;
    }

    private Member startMember(int id, @Nullable URI sidecar) {
        MicroRaftMember.Builder builder = MicroRaftMember.builder(Sidecars.CLUSTER, endpoint(id), founders())
                .raft(raft -> raft.setConfig(config))
                .reportListener(listener)
                .onFailure(failures::add);
        if (sidecar == null) {
            builder.listen(listenUrl(id).getHost(), listenUrl(id).getPort())
                    .transport(transport -> configure(id, transport));
        } else {
            builder.sidecar(sidecar);
        }
        Journal journal = new Journal();
        onNewJournal.accept(journal);
        MicroRaftMember member = builder.build(journal, codec, storage(id));
        member.start();
        return new Member(
                member.node(),
                journal,
                member::isCaughtUp,
                member::transferLeadership,
                member::close,
                operation -> member.replicate(operation, AWAIT_TIMEOUT),
                operation -> member.query(operation, AWAIT_TIMEOUT),
                null);
    }

    private Member startGroups(int id, @Nullable URI sidecar) {
        MicroRaftGroups.Builder builder = MicroRaftGroups.builder(Sidecars.CLUSTER, endpoint(id), founders())
                .onFailure(failures::add);
        if (sidecar == null) {
            builder.listen(listenUrl(id).getHost(), listenUrl(id).getPort())
                    .transport(transport -> configure(id, transport));
        } else {
            builder.sidecar(sidecar);
        }
        Journal journal = new Journal();
        onNewJournal.accept(journal);
        MicroRaftGroups groups = builder.build(codec);
        running.add(0, groups);
        RaftNode node = groups.add(
                        GROUP,
                        storage(id),
                        raft -> raft.setConfig(config)
                                .setLocalEndpoint(endpoint(id))
                                .setInitialGroupMembers(List.copyOf(founders()))
                                .setRaftNodeReportListener(listener)
                                .setStateMachine(journal))
                .join();
        groups.start();
        return new Member(
                node,
                journal,
                () -> groups.isCaughtUp(GROUP),
                groups::transferLeadership,
                groups::close,
                operation -> groups.replicate(GROUP, operation, AWAIT_TIMEOUT),
                operation -> groups.query(GROUP, operation, AWAIT_TIMEOUT),
                groups);
    }

    private void configure(int id, JettyRaftTransport.Builder transport) {
        URI dashboard = FreeUrls.next();
        dashboards.put(id, dashboard);
        Dashboard.builder(dashboard.getHost(), dashboard.getPort()).addTo(transport.maxMessageBytes(MAX_MESSAGE_BYTES));
    }

    /** Requests a path from a member's sidecar, or from its embedded dashboard. */
    HttpResponse<String> get(int id, String path) throws IOException, InterruptedException {
        URI server = sidecars.containsKey(id) ? sidecars.get(id) : dashboards.get(id);
        return HTTP.send(HttpRequest.newBuilder(server.resolve(path)).build(), HttpResponse.BodyHandlers.ofString());
    }

    private URI startSidecar(int id) {
        URI address = FreeUrls.next();
        SidecarOptions defaults = optionsOfA();
        start(new SidecarOptions(
                new SidecarOptions.Cluster(
                        Sidecars.CLUSTER,
                        new SidecarOptions.Self(
                                endpoint(id).id(),
                                List.of(listenUrl(id)),
                                endpoint(id).urls()),
                        List.of(),
                        Map.of(),
                        Dialect.PUSH,
                        ServerVersion.DEFAULT),
                TransportSettings.DEFAULT.with(transport -> transport.maxMessageBytes(MAX_MESSAGE_BYTES)),
                new ApiSettings(address, Optional.empty(), Optional.empty()),
                directory.resolve("snapshots-" + id),
                defaults.snapshotQuota(),
                Duration.ofMinutes(1)));
        return address;
    }

    void stop(int id) {
        member(id).close.run();
        members.remove(id);
    }

    Member member(int id) {
        return Objects.requireNonNull(members.get(id));
    }

    MemberEndpoint endpoint(int id) {
        return endpoints.get(id - 1);
    }

    private List<MemberEndpoint> founders() {
        return founders.stream().map(this::endpoint).toList();
    }

    /** Does nothing if the members are {@link MicroRaftMember}s, whose peers follow the membership by themselves. */
    void onOtherHostsOfGroups(int except, Consumer<MicroRaftGroups> call) {
        members.forEach((id, member) -> {
            if (id != except && member.groups != null) {
                call.accept(member.groups);
            }
        });
    }

    static ConditionFactory eventually() {
        return await().atMost(AWAIT_TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .pollInSameThread();
    }

    int leader() {
        return eventually()
                .until(() -> members.keySet().stream().filter(this::isLeader).findAny(), Optional::isPresent)
                .orElseThrow();
    }

    boolean isLeader(int id) {
        RaftNode node = member(id).node;
        return node.getStatus() != RaftNodeStatus.TERMINATED
                && endpoint(id).equals(node.getTerm().getLeaderEndpoint());
    }

    /** Invokes the call on the current leader, and retries until the call succeeds. */
    void onLeader(Function<RaftNode, CompletableFuture<?>> call) {
        eventually().ignoreException(CompletionException.class).until(() -> {
            call.apply(member(leader()).node).join();
            return true;
        });
    }

    void write(String operation) {
        onLeader(leader -> leader.replicate(operation));
    }

    void change(int id, MembershipChangeMode mode) {
        onLeader(leader -> Leaders.change(leader, endpoint(id), mode));
    }

    void lead(int id) {
        eventually().until(() -> {
            onLeader(leader -> leader.transferLeadership(endpoint(id)));
            return leader() == id;
        });
        write("");
    }

    void awaitApplied(int id, List<String> operations) {
        eventually().until(() -> member(id).journal.operations.size() >= operations.size());
        assertThat(member(id).journal.operations).isEqualTo(operations);
    }

    /** A state machine that lists its operations, apart from empty ones. Each is a chunk of its snapshot. */
    static final class Journal implements StateMachine {
        final List<Object> operations = new CopyOnWriteArrayList<>();
        volatile Runnable beforeOperation = () -> {};
        volatile Runnable beforeInstall = () -> {};

        @Override
        public Object runOperation(long commitIndex, Object operation) {
            beforeOperation.run();
            if (operation.equals("size?")) {
                return operations.size();
            }
            if (!operation.equals("")) {
                operations.add(operation);
            }
            return operation;
        }

        @Override
        public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
            chunks.accept("");
            operations.forEach(chunks);
        }

        @Override
        public void installSnapshot(long commitIndex, List<Object> chunks) {
            beforeInstall.run();
            operations.clear();
            operations.addAll(chunks.subList(1, chunks.size()));
        }

        @Override
        public Object getNewTermOperation() {
            return "";
        }
    }
}
