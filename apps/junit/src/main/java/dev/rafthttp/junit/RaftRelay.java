package dev.rafthttp.junit;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.rafthttp.ClusterId;
import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.LoopbackUrls;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.Relay;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.safety.SafetyReport;
import dev.rafthttp.safety.SafetyViolation;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.eclipse.jetty.util.IO;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that stands between the members of a Raft cluster. It breaks their links as a test says, and fails a test
 * in which the members violated a safety property. Register it in a static field, and start the members in the test class:
 *
 * <pre>{@code
 * @RegisterExtension
 * static final RaftRelay RELAY = RaftRelay.between("a", "b", "c");
 * }</pre>
 *
 * <p>Each member tells the others its {@linkplain #frontend frontend} as its URL, and listens at its {@linkplain #target target}. After
 * each test the faults end. When a test fails, its exception gets the seed and the last messages. The methods for faults and
 * messages may be called by any thread, all others by the thread of the test.
 */
public final class RaftRelay implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {
    /** The system property for the seed, to repeat what a failure printed. */
    public static final String SEED = "rafthttp.seed";

    private static final String TOKEN = "junit";

    /** What this class waits for takes seconds. A busy machine may need more. */
    private static final Duration LONGEST = Duration.ofMinutes(1);

    private final Map<String, MemberUrls> members = new LinkedHashMap<>();
    private final RecentMessages messages = new RecentMessages();
    private final EtcdProcesses etcd = new EtcdProcesses();
    private final long seed = Long.getLong(SEED, 1);
    private final Path stateDir;
    private final Relay relay;
    private long violationsBefore;

    private RaftRelay(List<String> names) {
        List<URI> free = LoopbackUrls.free(3 * names.size() + 1);
        if (names.isEmpty() || Set.copyOf(names).size() < names.size()) {
            throw new IllegalArgumentException("members " + names + ": expected one or more different names");
        }
        for (int i = 0; i < names.size(); i++) {
            members.put(names.get(i), new MemberUrls(free.get(3 * i), free.get(3 * i + 1), free.get(3 * i + 2)));
        }
        List<RelayMember> proxied = names.stream()
                .map(name -> new RelayMember(id(name), name, List.of(frontend(name)), target(name)))
                .toList();
        try {
            stateDir = Files.createTempDirectory("rafthttp-relay");
        } catch (IOException e) {
            throw new UncheckedIOException("the relay's directory cannot be created", e);
        }
        RelayOptions options = new RelayOptions(
                new Topology(cluster(), Optional.empty(), Optional.empty(), Optional.empty()),
                proxied,
                ApiSettings.plain(free.get(3 * names.size())),
                Duration.ofSeconds(1),
                stateDir,
                TransportSettings.DEFAULT,
                new Experiment(true, true));
        relay = new Relay(options, messages::saw);
    }

    /** A relay between members with these names. Their URLs are free ports of this machine. */
    public static RaftRelay between(String... members) {
        return new RaftRelay(List.of(members));
    }

    /** The members as {@code NAME=URL,…}. */
    private String named(Function<MemberUrls, URI> url) {
        return members.entrySet().stream()
                .map(member -> member.getKey() + "=" + url.apply(member.getValue()))
                .collect(Collectors.joining(","));
    }

    private MemberUrls urls(String member) {
        MemberUrls urls = members.get(member);
        if (urls == null) {
            throw new IllegalArgumentException("member " + member + ": expected one of " + members.keySet());
        }
        return urls;
    }

    /** The names of all members. */
    public List<String> members() {
        return List.copyOf(members.keySet());
    }

    /** The URL that a member tells the others: etcd's {@code --initial-advertise-peer-urls}. */
    public URI frontend(String member) {
        return urls(member).frontend();
    }

    /** The URL at which a member listens for its peers: etcd's {@code --listen-peer-urls}. */
    public URI target(String member) {
        return urls(member).target();
    }

    /** The URL at which a member that {@link #startEtcd} has started listens for its clients. */
    public URI client(String member) {
        return urls(member).client();
    }

    /** The ID of a member, which follows from its frontend. */
    public MemberId id(String member) {
        return ClusterIdentity.memberId(List.of(frontend(member)), TOKEN);
    }

    /** The IDs of all members, in the order of their names in {@link #members}. */
    public List<MemberId> ids() {
        return members.keySet().stream().map(this::id).toList();
    }

    /** The ID of the cluster, which follows from those of its members. */
    public ClusterId cluster() {
        return ClusterIdentity.clusterId(ids());
    }

    /** The options of etcd that say who the members are: {@code --initial-cluster} and {@code --initial-cluster-token}. */
    public List<String> etcdOptions() {
        return List.of("--initial-cluster=" + named(MemberUrls::frontend), "--initial-cluster-token=" + TOKEN);
    }

    /**
     * Starts {@code etcd} as a member. It is ended after the tests of the class.
     *
     * @param folder gets the member's data and its log, {@code NAME.log}. A member that is started again in the same folder goes on
     * @param options more options of etcd, such as {@code --heartbeat-interval=500}
     * @return the process, which a test may end
     * @throws IOException if there is no {@code etcd} on the path
     */
    public Process startEtcd(String member, Path folder, String... options) throws IOException {
        return etcd.start(member, urls(member), folder, etcdOptions(), List.of(options));
    }

    /**
     * Makes the transport of a member that runs in this process. Its peers are all other members.
     *
     * @param node gets the messages
     * @return a transport that the caller starts and closes
     */
    public RaftTransport transport(String member, RaftCallback node) {
        URI listen = target(member);
        RaftTransport transport = JettyRaftTransport.builder(id(member), cluster())
                .advertisedUrls(List.of(frontend(member)))
                .listen(listen.getHost(), listen.getPort())
                .build(node);
        for (String other : members.keySet()) {
            if (!other.equals(member)) {
                transport.addPeer(id(other), List.of(frontend(other)), Dialect.ETCD);
            }
        }
        return transport;
    }

    /**
     * Makes faults from now on, beside those that are there. Of several faults for a message, the one that was made first counts.
     *
     * @throws IllegalArgumentException if a fault names a member that is not there, or has another wrong value
     */
    public void make(Fault... faults) {
        JsonArray rules = new JsonArray();
        for (Fault fault : faults) {
            rules.add(fault.rule());
        }
        JsonObject plan = new JsonObject();
        plan.addProperty("seed", seed);
        plan.add("rules", rules);
        messages.forgetTypes();
        relay.addFaults(plan);
    }

    /** Loses all messages from and to a member. */
    public void isolate(String member) {
        make(Fault.drop().from(member), Fault.drop().to(member));
    }

    /** Ends all faults. Messages that are delayed already still arrive. */
    public void heal() {
        messages.forgetTypes();
        relay.endFaults();
    }

    /**
     * The member that leads in the highest term, as its messages show. Waits until there is one.
     *
     * @throws AssertionError if there is none within a minute
     */
    public String leader() {
        return leader("a leader", any -> true);
    }

    /**
     * Waits until another member than this one leads, in a higher term.
     *
     * @throws AssertionError if there is none within a minute
     */
    public String leaderOtherThan(String member) {
        long id = id(member).value();
        return leader("another leader than " + member, sender -> sender != id);
    }

    private String leader(String what, LongPredicate wanted) {
        long leader = awaited(what, () -> messages.awaitLeader(message -> wanted.test(message.getFrom()), LONGEST))
                .getFrom();
        return members.keySet().stream()
                .filter(name -> id(name).value() == leader)
                .findAny()
                .orElseThrow(() -> new AssertionError("the leader is " + new MemberId(leader) + ", not a member"));
    }

    /**
     * Waits for a message of a type that a member has sent since the faults last changed.
     *
     * @return the newest one
     * @throws AssertionError if there is none within a minute
     */
    public Message awaitMessage(MessageType type) {
        return awaited("a " + type, () -> messages.awaitType(type, LONGEST));
    }

    private interface Waiting {
        Optional<Message> end() throws InterruptedException;
    }

    private static Message awaited(String what, Waiting waiting) {
        try {
            return waiting.end()
                    .orElseThrow(
                            () -> new AssertionError("there is not " + what + " within " + LONGEST.toSeconds() + " s"));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting for " + what, e);
        }
    }

    /** What was found so far of Raft's safety. */
    public SafetyReport safety() {
        return relay.safety().orElseThrow();
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        relay.start();
    }

    /** Ends the faults, and fails the test if there was a violation. */
    @Override
    public void afterEach(ExtensionContext context) {
        heal();
        SafetyReport safety = safety();
        long found = safety.count() - violationsBefore;
        violationsBefore = safety.count();
        String before = "-D" + SEED + "=" + seed + " makes the same faults. The last messages were:\n" + messages;
        context.getExecutionException().ifPresent(failure -> failure.addSuppressed(new MessagesBeforeFailure(before)));
        if (found > 0) {
            throw new AssertionError(found + " violations of Raft's safety:\n"
                    + safety.violations().stream()
                            .map(SafetyViolation::toString)
                            .collect(Collectors.joining("\n"))
                    + "\n" + before);
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws InterruptedException {
        etcd.stop();
        relay.close();
        if (!IO.delete(stateDir)) {
            throw new IllegalStateException("the relay's directory " + stateDir + " cannot be deleted");
        }
    }

    @Override
    public String toString() {
        return "relay between " + members.keySet();
    }

    /** Tells with a failure what passed before it. */
    private static final class MessagesBeforeFailure extends RuntimeException {
        private static final long serialVersionUID = 1;

        MessagesBeforeFailure(String messages) {
            super(messages, null, false, false);
        }
    }
}
