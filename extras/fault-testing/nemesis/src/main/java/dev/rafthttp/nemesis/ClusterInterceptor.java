package dev.rafthttp.nemesis;

import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.admin.extension.SessionListener;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.run.Nemesis;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Records the history of a test cluster for the nemesis. Every message passes it twice: it is checked and may suffer a
 * fault at its sender, and is only recorded as delivered at its recipient. Thread-safe.
 */
final class ClusterInterceptor implements Interceptor, SessionListener {

    private final FaultTesting testing;
    private final Nemesis nemesis;

    /** The inbox of each member's latest session. */
    private final Map<MemberId, Consumer<Envelope>> inboxes = new ConcurrentHashMap<>();

    ClusterInterceptor(FaultTesting testing) {
        this.testing = testing;
        this.nemesis = testing.nemesis();
    }

    @Override
    public CompletionStage<Void> intercept(Chain chain) {
        if (chain.direction() == Direction.OUTBOUND) {
            return testing.intercept(chain);
        }
        nemesis.delivered(chain.message());
        return chain.proceed();
    }

    @Override
    public Optional<Rejection> interceptSnapshot(RoutedMessage snapshot, Direction direction) {
        if (direction == Direction.OUTBOUND) {
            return testing.interceptSnapshot(snapshot, direction);
        }
        nemesis.delivered(snapshot);
        return Optional.empty();
    }

    @Override
    public void started(MemberId member, Consumer<Envelope> inbox) {
        inboxes.put(member, inbox);
        nemesis.setRunning(member, true);
    }

    @Override
    public void ended(MemberId member) {
        nemesis.setRunning(member, false);
    }

    @Override
    public void statedMembership(MemberId member, Set<MemberId> voters, Set<MemberId> learners) {
        nemesis.statedMembership(member, voters, learners);
    }

    /** Passes a message to whichever node its recipient has now, past the fault rules. */
    void deliver(RoutedMessage routed) {
        inboxes.getOrDefault(new MemberId(routed.to()), any -> {})
                .accept(new Envelope(new MemberId(routed.from()), routed.group(), routed.message()));
    }
}
