package dev.rafthttp.dashboard;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.ApiRules;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.events.Coalescer;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.admin.http.ServiceThreads;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.member.NodeEvents;
import dev.rafthttp.admin.member.SendFailures;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.node.ProblemTable;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.server.TransportObserver;
import dev.rafthttp.spi.TransportListener;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.eclipse.jetty.server.Handler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Feeds one transport's messages and events to the instruments, and serves them. Thread-safe. */
final class DashboardServer implements TransportObserver {
    private static final Logger LOG = LoggerFactory.getLogger(Dashboard.class);

    private final ApiSettings settings;
    private final ApiRules rules;
    private final TransportConfig config;
    private final MemberId member;
    private final Instruments instruments;
    private final NodeEvents events;
    private final SendFailures failures = new SendFailures(System::nanoTime);

    /** Set before the transport sends anything. */
    private volatile Coalescer.Later later = (task, millis) -> {};

    @GuardedBy("this") private @Nullable AdminApi api;

    @GuardedBy("this") private @Nullable ProblemTable problems;

    @GuardedBy("this") private boolean isMounted;

    @GuardedBy("this") private boolean isClosed;

    DashboardServer(ApiSettings settings, ApiRules rules, TransportConfig config) {
        this.settings = settings;
        this.rules = rules;
        this.config = config;
        member = config.memberId();
        instruments = Instruments.of(Optional.of(member), config.memory());
        events = new NodeEvents(
                instruments.events(), member, MemberId::toString, (task, millis) -> later.run(task, millis));
    }

    @Override
    public List<TransportListener> listeners() {
        return List.of(
                instruments.metrics().of(member),
                events,
                failures,
                failures.snapshotResults(),
                instruments.raft().linksOf(member));
    }

    @Override
    public void sent(Envelope envelope) {
        instruments
                .raft()
                .observe(envelope.group(), member.value(), envelope.peer().value(), envelope.message());
        instruments.tap().observe(RoutedMessage.sentBy(member, envelope));
    }

    @Override
    public void received(Envelope envelope) {
        instruments.raft().observe(envelope.group(), envelope.peer().value(), member.value(), envelope.message());
        instruments.tap().observe(RoutedMessage.receivedBy(member, envelope));
    }

    @Override
    public void setVoters(Set<MemberId> voters) {
        instruments.raft().voters(voters);
    }

    @Override
    public synchronized void onMount() {
        if (api != null) {
            rules.checkForMountedTransport();
        }
        isMounted = true;
    }

    @Override
    public synchronized void bind(TransportInternals transport) {
        rules.check();
        if (config.requiresCertificates()) {
            rules.checkForMutualTls();
        }
        if (isMounted) {
            rules.checkForMountedTransport();
        }
        if (isClosed) {
            return;
        }
        later = transport::schedule;
        ProblemTable table = ProblemTable.of(transport);
        problems = table;
        table.onChange(() -> events.problemsChanged(table::report));
        events.problemsChanged(table::report);
        api = new AdminApi(
                settings,
                instruments,
                new MemberStatus(transport, instruments, failures),
                config.serverVersion(),
                new Handler.Sequence(),
                ServiceThreads.named("rafthttp-" + member + "-dashboard"));
        try {
            api.bind();
        } catch (CannotListenException e) {
            throw new UncheckedIOException("cannot start the dashboard: " + e.getMessage(), e.bindFailure());
        }
    }

    @Override
    public synchronized void start() {
        if (api != null) {
            api.start();
            LOG.info("serving the dashboard of member {} at {}", member, url().orElseThrow());
        }
    }

    /** Returns the URL with the bound port, while the server is bound. */
    synchronized Optional<URI> url() {
        URI listen = settings.listen();
        return Optional.ofNullable(api)
                .map(bound -> bound.server().port())
                .filter(port -> port > 0)
                .map(port -> URI.create(
                        listen.getScheme() + "://" + UrlHost.of(listen).name() + ":" + port + "/"));
    }

    @Override
    public synchronized void onClosing() {
        if (api != null) {
            api.detach();
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (problems != null) {
            problems.onChange(() -> {});
        }
        if (api != null) {
            api.close();
            api = null;
        }
    }
}
