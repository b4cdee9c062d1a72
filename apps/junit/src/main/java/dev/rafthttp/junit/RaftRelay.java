package dev.rafthttp.junit;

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
import dev.rafthttp.admin.faults.FaultRule;
import dev.rafthttp.admin.nemesis.NemesisOptions;
import dev.rafthttp.admin.nemesis.Verdict;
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
import java.util.stream.Stream;
import org.eclipse.jetty.util.IO;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that relays the traffic between the members of a Raft cluster. It injects faults on request, and
 * fails any test that violates a Raft safety property. Register it in a static field and start the members in the test
 * class:
 *
 * <pre>{@code
 * @RegisterExtension
 * static final RaftRelay RELAY = RaftRelay.between("a", "b", "c");
 * }</pre>
 *
 * <p>Each member advertises its {@linkplain #frontend frontend} URL and listens on its {@linkplain #target target} URL.
 * Faults are cleared after each test. If a test fails, the seed and the most recent messages are attached to its
 * exception.
 *
 * <p>The methods that inject faults or wait for messages are thread-safe. Call all others from the test thread.
 */
public final class RaftRelay implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {
    /** The system property that sets the random seed. Use it to reproduce the faults of a failed test. */
    public static final String SEED = "rafthttp.seed";

    private static final String TOKEN = "junit";

    /** Timeout for all waits. A wait normally takes a few seconds, but can take much longer on a busy machine. */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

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
            throw new IllegalArgumentException("invalid member list " + names + ": specify one or more unique names");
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
            throw new UncheckedIOException("cannot create relay state directory", e);
        }
        RelayOptions options = new RelayOptions(
                new Topology(cluster(), Optional.empty(), Optional.empty(), Optional.empty()),
                proxied,
                ApiSettings.plain(free.get(3 * names.size())),
                Duration.ofSeconds(1),
                stateDir,
                TransportSettings.DEFAULT,
                new Experiment(true, true));
        relay = new Relay(options, messages::add);
    }

    /** Creates a relay between the named members, and allocates free loopback ports for them. */
    public static RaftRelay between(String... members) {
        return new RaftRelay(List.of(members));
    }

    /** Formats the members as {@code NAME=URL,...}. */
    private String formatUrls(Function<MemberUrls, URI> url) {
        return members.entrySet().stream()
                .map(member -> member.getKey() + "=" + url.apply(member.getValue()))
                .collect(Collectors.joining(","));
    }

    private MemberUrls urls(String member) {
        MemberUrls urls = members.get(member);
        if (urls == null) {
            throw new IllegalArgumentException("unknown member " + member + "; known members: " + members.keySet());
        }
        return urls;
    }

    /** Returns the names of all members. */
    public List<String> members() {
        return List.copyOf(members.keySet());
    }

    /** Returns the member's advertised peer URL (etcd's {@code --initial-advertise-peer-urls}). */
    public URI frontend(String member) {
        return urls(member).frontend();
    }

    /** Returns the URL on which the member listens for peer traffic (etcd's {@code --listen-peer-urls}). */
    public URI target(String member) {
        return urls(member).target();
    }

    /** Returns the client URL of a member started by {@link #startEtcd}. */
    public URI client(String member) {
        return urls(member).client();
    }

    /** Returns the member's ID, which is derived from its frontend URL. */
    public MemberId id(String member) {
        return ClusterIdentity.memberId(List.of(frontend(member)), TOKEN);
    }

    /** Returns the IDs of all members, in the same order as {@link #members}. */
    public List<MemberId> ids() {
        return members.keySet().stream().map(this::id).toList();
    }

    /** Returns the cluster ID, which is derived from the member IDs. */
    public ClusterId cluster() {
        return ClusterIdentity.clusterId(ids());
    }

    /** Returns etcd's {@code --initial-cluster} and {@code --initial-cluster-token} options for this cluster. */
    public List<String> etcdOptions() {
        return List.of("--initial-cluster=" + formatUrls(MemberUrls::frontend), "--initial-cluster-token=" + TOKEN);
    }

    /**
     * Starts an {@code etcd} process for a member. The process is stopped after all tests in the class have run.
     *
     * @param directory the directory for the member's data and its log, {@code NAME.log}. Reuse it to restart the member
     *     with its existing data
     * @param options additional etcd options, such as {@code --heartbeat-interval=500}
     * @return the process, which the test may kill
     * @throws IOException if {@code etcd} is not on the {@code PATH}
     */
    public Process startEtcd(String member, Path directory, String... options) throws IOException {
        return etcd.start(member, urls(member), directory, etcdOptions(), List.of(options));
    }

    /**
     * Creates a transport for an in-process member, with all other members as its peers.
     *
     * @param node receives the incoming messages
     * @return a transport that the caller must start and close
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
     * Injects faults in addition to the active ones. If several faults match a message, the one that was added first
     * applies.
     *
     * @throws IllegalArgumentException if a fault refers to an unknown member
     */
    public void make(Fault... faults) {
        List<FaultRule> rules = Stream.of(faults).map(fault -> fault.toRule(this::id)).toList();
        messages.clearTypes();
        relay.instruments().faults().orElseThrow().add(seed, rules);
    }

    /** Drops all messages to and from a member. */
    public void isolate(String member) {
        make(Fault.drop().from(member), Fault.drop().to(member));
    }

    /** Clears all faults. Messages that are already delayed are still delivered. */
    public void heal() {
        messages.clearTypes();
        relay.instruments().faults().orElseThrow().clear();
    }

    /**
     * Runs the nemesis, which aims faults at the leader and its followers, and heals the network after each step. Write
     * to the members meanwhile. {@link #SEED} determines the steps, but not their timing. All other faults are cleared.
     *
     * @param steps the number of steps, at least 1; ten include every kind
     * @return a description of the steps
     * @throws AssertionError on a safety violation, if the cluster does not recover from a step within a minute, or if the
     *     run causes no election. The message has the evidence, the steps, the seed and the path of a trace
     */
    public String runNemesis(int steps) throws InterruptedException {
        if (steps < 1) {
            throw new IllegalArgumentException("steps must be at least 1, but is " + steps);
        }
        Map<MemberId, String> names = members.keySet().stream().collect(Collectors.toMap(this::id, name -> name));
        Verdict verdict = relay.instruments().nemesis().orElseThrow().run(NemesisOptions.shuffled(seed, steps, TIMEOUT), names);
        if (verdict.outcome() != Verdict.Outcome.PASSED) {
            throw new AssertionError(verdict.report());
        }
        return verdict.report();
    }

    /**
     * Returns the leader of the highest observed term, waiting for one if necessary.
     *
     * @throws AssertionError if no leader is observed within a minute
     */
    public String leader() {
        return leader("a leader", any -> true);
    }

    /**
     * Waits for a different member to become leader in a higher term, and returns its name.
     *
     * @throws AssertionError if no such leader is observed within a minute
     */
    public String leaderOtherThan(String member) {
        long id = id(member).value();
        return leader("a leader other than " + member, sender -> sender != id);
    }

    private String leader(String description, LongPredicate condition) {
        long leader = awaitOrFail(
                        description, () -> messages.awaitLeader(message -> condition.test(message.getFrom()), TIMEOUT))
                .getFrom();
        return members.keySet().stream()
                .filter(name -> id(name).value() == leader)
                .findAny()
                .orElseThrow(() -> new AssertionError("leader " + new MemberId(leader) + " is not a member"));
    }

    /**
     * Waits for a message of the given type that was sent after the last change to the faults.
     *
     * @return the most recent such message
     * @throws AssertionError if no such message is observed within a minute
     */
    public Message awaitMessage(MessageType type) {
        return awaitOrFail("a " + type, () -> messages.awaitType(type, TIMEOUT));
    }

    private interface MessageWait {
        Optional<Message> await() throws InterruptedException;
    }

    private static Message awaitOrFail(String description, MessageWait waiting) {
        try {
            return waiting.await()
                    .orElseThrow(() -> new AssertionError(
                            "timed out after " + TIMEOUT.toSeconds() + " s waiting for " + description));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting for " + description, e);
        }
    }

    /** Returns the results of the safety checks so far. */
    public SafetyReport safety() {
        return relay.safety().orElseThrow();
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        relay.instruments().nemesis().orElseThrow().startTrace();
        relay.start();
    }

    /** Clears all faults, and fails the test if it violated a safety property. */
    @Override
    public void afterEach(ExtensionContext context) {
        heal();
        SafetyReport safety = safety();
        if (safety.isInconclusive()) {
            context.publishReportEntry("rafthttp.safety", "not checked: cannot interpret the members' messages");
        }
        long newViolations = safety.count() - violationsBefore;
        violationsBefore = safety.count();
        String diagnostics = "Reproduce the faults with -D" + SEED + "=" + seed + ". Recent messages:\n" + messages;
        context.getExecutionException()
                .ifPresent(failure -> failure.addSuppressed(new MessagesBeforeFailure(diagnostics)));
        if (newViolations > 0) {
            throw new AssertionError("Raft safety violations (" + newViolations + "):\n"
                    + safety.violations().stream()
                            .map(SafetyViolation::toString)
                            .collect(Collectors.joining("\n"))
                    + "\n" + diagnostics);
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        etcd.stop();
        relay.close();
        if (!IO.delete(stateDir)) {
            throw new IllegalStateException("cannot delete relay state directory " + stateDir);
        }
    }

    @Override
    public String toString() {
        return "relay between " + members.keySet();
    }

    /** A suppressed exception that attaches the recent messages to a test failure. */
    private static final class MessagesBeforeFailure extends RuntimeException {
        private static final long serialVersionUID = 1;

        MessagesBeforeFailure(String messages) {
            super(messages, null, false, false);
        }
    }
}
