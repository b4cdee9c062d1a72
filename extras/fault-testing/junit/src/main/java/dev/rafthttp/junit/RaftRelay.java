package dev.rafthttp.junit;

import dev.rafthttp.ClusterId;
import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.LoopbackUrls;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.nemesis.FaultTesting;
import dev.rafthttp.relay.Relay;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.safety.SafetyReport;
import dev.rafthttp.safety.SafetyViolation;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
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
public final class RaftRelay extends RaftNetwork implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {
    private static final String TOKEN = "junit";

    private final Map<String, MemberUrls> members = new LinkedHashMap<>();
    private final EtcdProcesses etcd = new EtcdProcesses();
    private final Path stateDir;
    private final FaultTesting testing;
    private final Relay relay;
    private final Map<SafetyProperty, Long> violationsBefore = new EnumMap<>(SafetyProperty.class);

    private RaftRelay(List<String> names) {
        super(names);
        List<URI> free = LoopbackUrls.free(3 * names.size() + 1);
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
                TransportSettings.DEFAULT);
        Instruments instruments = Instruments.of(Optional.empty());
        testing = new FaultTesting(instruments, true, true, messages::add);
        relay = new Relay(options, instruments.with(testing.extension()));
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
        return Objects.requireNonNull(members.get(known(member)));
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
    @Override
    public MemberId id(String member) {
        return ClusterIdentity.memberId(List.of(frontend(member)), TOKEN);
    }

    /** Returns the cluster ID, which is derived from the member IDs. */
    @Override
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
     * @param directory the directory for the member's data and its log, {@code NAME.log}. Reuse it to restart the
     *     member with its existing data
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
    public JettyRaftTransport transport(String member, RaftCallback node) {
        URI listen = target(member);
        JettyRaftTransport transport = JettyRaftTransport.builder(id(member), cluster())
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

    @Override
    FaultTesting testing() {
        return testing;
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        nemesis().startTrace();
        relay.start();
    }

    /** Clears all faults, and fails the test if it violated a safety property that is not ignored. */
    @Override
    public void afterEach(ExtensionContext context) {
        heal();
        SafetyReport safety = safety();
        missingEvidence(safety).ifPresent(reason -> context.publishReportEntry("rafthttp.safety", reason));
        Set<SafetyProperty> ignored = nemesis().ignored();
        long newViolations = 0;
        for (SafetyProperty property : SafetyProperty.values()) {
            long count = testing.safety().count(property);
            if (!ignored.contains(property)) {
                newViolations += count - violationsBefore.getOrDefault(property, 0L);
            }
            violationsBefore.put(property, count);
        }
        String diagnostics = "Reproduce the faults with -D" + SEED + "=" + seed + ". Recent messages:\n" + messages;
        context.getExecutionException()
                .ifPresent(failure -> failure.addSuppressed(new MessagesBeforeFailure(diagnostics)));
        if (newViolations > 0) {
            throw new AssertionError("Raft safety violations (" + newViolations + "):\n"
                    + safety.violations().stream()
                            .filter(violation -> !ignored.contains(violation.property()))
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
