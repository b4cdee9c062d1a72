package dev.rafthttp.sidecarclient;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.util.Interrupts;
import dev.rafthttp.session.Member;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.Result;
import java.net.URI;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The membership according to the node, which is sent in full with each change and each Hello. Thread-safe. */
final class MemberTable {
    private final Executor reports;

    @GuardedBy("this") private final Map<Long, Member> members = new LinkedHashMap<>();

    @GuardedBy("this") private boolean isComplete;

    @GuardedBy("this") private long version;

    @GuardedBy("this") private @Nullable ClientSession session;

    @GuardedBy("this") private @Nullable RuntimeException stopCause;

    /** The changes without a result, oldest first. They outlive sessions. */
    private final Queue<Change> changes = new ConcurrentLinkedQueue<>();

    private record Change(long version, CompletableFuture<Void> result) {}

    MemberTable(Executor reports) {
        this.reports = reports;
    }

    static Member entry(MemberId id, Member.Status status) {
        return Member.newBuilder().setId(id.value()).setStatus(status).build();
    }

    static Member entry(ClusterMember peer) {
        return Member.newBuilder()
                .setId(peer.id().value())
                .setStatus(peer.isLearner() ? Member.Status.STATUS_LEARNER : Member.Status.STATUS_VOTER)
                .addAllUrls(peer.urls().stream().map(URI::toString).toList())
                .setName(peer.name())
                .setDialect(peer.dialect()
                        .map(dialect -> switch (dialect) {
                            case PUSH -> Member.Dialect.DIALECT_PUSH;
                            case ETCD -> Member.Dialect.DIALECT_ETCD;
                        })
                        .orElse(Member.Dialect.DIALECT_DEFAULT))
                .build();
    }

    synchronized CompletableFuture<Void> replace(Collection<Member> entries) {
        members.clear();
        isComplete = true;
        return update(entries);
    }

    synchronized CompletableFuture<Void> update(Collection<Member> entries) {
        if (stopCause != null) {
            return CompletableFuture.failedFuture(stopCause);
        }
        entries.forEach(entry -> members.put(entry.getId(), entry));
        Change change = new Change(++version, new CompletableFuture<>());
        changes.add(change);
        if (session != null) {
            session.send(publish(session));
        }
        return change.result;
    }

    /** Directs later changes to a new session, and returns the membership for its Hello. */
    synchronized Optional<Membership> attach(ClientSession next) {
        session = next;
        return version == 0 ? Optional.empty() : Optional.of(publish(next));
    }

    @GuardedBy("this") private Membership publish(ClientSession target) {
        long published = version;
        target.expectResult().thenAcceptAsync(result -> complete(published, failure(result)), reports);
        return Membership.newBuilder()
                .addAllMembers(members.values())
                .setComplete(isComplete)
                .build();
    }

    private static @Nullable RuntimeException failure(Result result) {
        if (result.getError().isEmpty()) {
            return null;
        }
        Reports.LOG.warn("failed to update peers: {}", result.getError());
        return new IllegalArgumentException(result.getError());
    }

    private void complete(long published, @Nullable RuntimeException failure) {
        for (Change next = changes.peek(); next != null && next.version <= published; next = changes.peek()) {
            changes.remove(next);
            CompletableFuture<Void> result = next.result;
            Interrupts.runUserCode(() -> ClientSession.complete(result, failure));
        }
    }

    /** Fails the pending changes and all later ones. */
    synchronized void stop(RuntimeException cause) {
        stopCause = cause;
        reports.execute(() -> complete(Long.MAX_VALUE, cause));
    }
}
