package dev.rafthttp.nemesis;

import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.extension.Endpoints;
import dev.rafthttp.admin.extension.Extension;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.admin.extension.MemberDirectory;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.nemesis.faults.FaultInjector;
import dev.rafthttp.nemesis.faults.FaultsApi;
import dev.rafthttp.nemesis.run.Nemesis;
import dev.rafthttp.nemesis.run.NemesisApi;
import dev.rafthttp.nemesis.safety.SafetyWatch;
import dev.rafthttp.raftpb.Message;
import io.prometheus.metrics.model.registry.Collector;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * The fault injector, the safety checker and the nemesis of one process, as an {@link Extension}. The checker and the
 * nemesis see each message before a fault rule does. Thread-safe.
 */
public final class FaultTesting implements Interceptor, Endpoints {

    private final RaftObserver raft;
    private final Consumer<Message> observer;
    private final Optional<FaultInjector> faults;
    private final Optional<SafetyWatch> safety;

    /** Present if there are faults and a checker, and the process sees all members. */
    private final Optional<Nemesis> nemesis;

    private final Optional<NemesisApi> nemesisApi;

    /**
     * @param instruments those of the sidecar, relay or test cluster in which this is installed
     * @param observer called for every message; must not block
     */
    public FaultTesting(
            Instruments instruments, boolean injectsFaults, boolean checksSafety, Consumer<Message> observer) {
        this.raft = instruments.raft();
        this.observer = observer;
        faults = injectsFaults ? Optional.of(new FaultInjector()) : Optional.empty();
        safety = checksSafety ? Optional.of(new SafetyWatch(instruments.events())) : Optional.empty();
        nemesis = injectsFaults && checksSafety && instruments.isShared()
                ? Optional.of(new Nemesis(faults(), safety(), raft))
                : Optional.empty();
        nemesisApi = nemesis.map(NemesisApi::new);
    }

    /** Returns the extension for a sidecar or relay. Call at most once. */
    public Extension extension() {
        // A relay has no sessions, so a member counts as running while it is reachable.
        nemesis.ifPresent(present -> raft.onReachability(present::setRunning));
        return new Extension(Optional.of(this), Extension.NONE.sessions(), this);
    }

    /** Returns the fault injector. Throws if faults are not enabled. */
    public FaultInjector faults() {
        return faults.orElseThrow();
    }

    /** Returns the safety checker. Throws if safety is not checked. */
    public SafetyWatch safety() {
        return safety.orElseThrow();
    }

    /** Returns the nemesis. Throws unless there are faults and a checker, for all members. */
    public Nemesis nemesis() {
        return nemesis.orElseThrow();
    }

    @Override
    public CompletionStage<Void> intercept(Chain chain) {
        observe(chain.message());
        return faults.isPresent() ? faults.get().intercept(chain) : chain.proceed();
    }

    @Override
    public Optional<Rejection> interceptSnapshot(RoutedMessage snapshot, Direction direction) {
        observe(snapshot);
        return faults.flatMap(injector -> injector.interceptSnapshot(snapshot, direction));
    }

    private void observe(RoutedMessage routed) {
        observer.accept(routed.message());
        if (nemesis.isPresent()) {
            nemesis.get().observe(routed);
        } else {
            safety.ifPresent(watch -> watch.observe(routed));
        }
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback, MemberDirectory members) {
        String path = Request.getPathInContext(request);
        if (faults.isPresent() && path.equals(FaultsApi.PATH)) {
            FaultsApi.handle(faults.get(), text -> member(members, text), request, response, callback);
        } else if (safety.isPresent() && path.equals(SafetyWatch.PATH)) {
            safety.get().handle(request, response, callback);
        } else if (nemesisApi.isPresent() && NemesisApi.PATHS.contains(path)) {
            nemesisApi.get().handle(members.names(), text -> member(members, text), request, response, callback);
        } else {
            return false;
        }
        return true;
    }

    /**
     * Resolves a name or an ID. A misspelled name can be a valid hexadecimal ID, so a process that tests a whole
     * cluster accepts only the IDs of its members.
     */
    private MemberId member(MemberDirectory members, String text) {
        return members.named(text).orElseGet(() -> {
            MemberId id = MemberId.parse(text);
            if (nemesis.isPresent() && !members.names().containsKey(id) && !raft.isMember(id)) {
                throw new IllegalArgumentException("the members are "
                        + String.join(", ", new TreeSet<>(members.names().values())));
            }
            return id;
        });
    }

    @Override
    public List<Collector> metrics() {
        return safety.map(SafetyWatch::metric).stream().toList();
    }

    @Override
    public void addTo(Diagnosis diagnosis) {
        faults.ifPresent(injector -> injector.addTo(diagnosis));
    }

    @Override
    public void close() {
        nemesisApi.ifPresent(NemesisApi::close);
        faults.ifPresent(FaultInjector::close);
    }
}
