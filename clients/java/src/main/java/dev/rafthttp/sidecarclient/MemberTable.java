package dev.rafthttp.sidecarclient;

import static dev.rafthttp.session.Member.Status.STATUS_FORGOTTEN;
import static dev.rafthttp.session.Member.Status.STATUS_LEARNER;
import static dev.rafthttp.session.Member.Status.STATUS_REMOVED;
import static dev.rafthttp.session.Member.Status.STATUS_VOTER;
import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toSet;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.node.ReportHandler;
import dev.rafthttp.internal.protocol.RemovalCheck;
import dev.rafthttp.session.Member;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.Result;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The membership according to the node, which is sent in full with each change and each Hello.
 *
 * <p>A sidecar cannot call {@code isIdRemoved}. This class asks about each member that departs or sends a message, and
 * records the removals. Thread-safe; the callback is called without the lock.
 */
final class MemberTable {
    private final MemberId local;
    private final RemovalCheck removed;
    private final Executor reports;

    @GuardedBy("this") private final Map<MemberId, Member> members = new LinkedHashMap<>();

    @GuardedBy("this") private boolean isComplete;

    @GuardedBy("this") private long version;

    @GuardedBy("this") private @Nullable ClientSession session;

    @GuardedBy("this") private @Nullable RuntimeException stopCause;

    /** The changes without a result, oldest first. They outlive sessions. */
    private final Queue<Change> changes = new ConcurrentLinkedQueue<>();

    private record Change(long version, CompletableFuture<Void> result) {}

    MemberTable(MemberId local, ReportHandler node, Executor reports) {
        this.local = local;
        this.removed = new RemovalCheck(node::isIdRemoved);
        this.reports = reports;
    }

    private static Member entry(MemberId id, Member.Status status) {
        return Member.newBuilder().setId(id.value()).setStatus(status).build();
    }

    private static Member entry(ClusterMember peer) {
        return Member.newBuilder()
                .setId(peer.id().value())
                .setStatus(peer.isLearner() ? STATUS_LEARNER : STATUS_VOTER)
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

    /** Replaces the members' URLs, and keeps what else is known: roles, names, dialects, and removals. */
    void setPeers(Map<MemberId, List<URI>> peers) {
        Map<MemberId, List<URI>> others = new LinkedHashMap<>(peers);
        others.remove(local);
        others.replaceAll((id, urls) -> PeerUrls.check(urls));
        List<Member> entries = removalsAmongUnlisted(others.keySet());
        synchronized (this) {
            members.forEach((id, known) -> {
                if (id.equals(local) || (known.getStatus() == STATUS_REMOVED && !others.containsKey(id))) {
                    entries.add(known);
                }
            });
            others.forEach((id, urls) -> entries.add(withUrls(id, urls)));
            var unused = replace(entries); // The failure is logged.
        }
    }

    @GuardedBy("this") private Member withUrls(MemberId id, List<URI> urls) {
        Member member = members.get(id);
        if (member == null || (member.getStatus() != STATUS_VOTER && member.getStatus() != STATUS_LEARNER)) {
            member = entry(id, STATUS_VOTER);
        }
        return member.toBuilder()
                .clearUrls()
                .addAllUrls(urls.stream().map(URI::toString).toList())
                .build();
    }

    CompletableFuture<Void> setMembers(Collection<ClusterMember> current, Collection<MemberId> former) {
        List<Member> entries =
                removalsAmongUnlisted(current.stream().map(ClusterMember::id).collect(toSet()));
        current.forEach(member -> entries.add(entry(member)));
        former.forEach(id -> entries.add(entry(id, STATUS_REMOVED)));
        return replace(entries);
    }

    private List<Member> removalsAmongUnlisted(Set<MemberId> listed) {
        List<MemberId> known;
        synchronized (this) {
            known = List.copyOf(members.keySet());
        }
        return known.stream()
                .filter(id -> !listed.contains(id) && isRemoved(id))
                .map(id -> entry(id, STATUS_REMOVED))
                .collect(toCollection(ArrayList::new));
    }

    /** The local member learns of its removal from its peers. */
    private boolean isRemoved(MemberId id) {
        return !id.equals(local) && removed.test(id);
    }

    CompletableFuture<Void> setMember(ClusterMember member) {
        return update(List.of(entry(member)));
    }

    CompletableFuture<Void> forget(MemberId id) {
        return update(List.of(entry(id, isRemoved(id) ? STATUS_REMOVED : STATUS_FORGOTTEN)));
    }

    CompletableFuture<Void> markRemoved(MemberId id) {
        return update(List.of(entry(id, STATUS_REMOVED)));
    }

    /** Returns whether a removed member has sent a message, or originated a forwarded one. */
    boolean isFromRemoved(Envelope envelope) {
        if (isRemoved(envelope.peer())) {
            rememberRemoved(envelope.peer());
            return true;
        }
        long origin = envelope.message().getFrom();
        return envelope.group() == Envelope.NO_GROUP
                && origin != 0
                && origin != envelope.peer().value()
                && removed.test(new MemberId(origin));
    }

    /** Marks a member as removed, unless that is known. */
    synchronized void rememberRemoved(MemberId id) {
        Member known = members.get(id);
        if (known == null || known.getStatus() != STATUS_REMOVED) {
            Reports.LOG.info("rejecting member {}, which was removed from the cluster", id);
            var unused = markRemoved(id); // The failure is logged.
        }
    }

    private synchronized CompletableFuture<Void> replace(Collection<Member> entries) {
        Set<MemberId> departed = new HashSet<>(members.keySet());
        members.clear();
        isComplete = true;
        CompletableFuture<Void> result = update(entries);
        departed.removeAll(members.keySet());
        departed.forEach(this::discardMessages);
        return result;
    }

    /** Drops what waits for the node from a former peer, as the library does. */
    @GuardedBy("this") private void discardMessages(MemberId sender) {
        if (session != null) {
            session.inbox().discard(sender);
        }
    }

    private synchronized CompletableFuture<Void> update(Collection<Member> entries) {
        if (stopCause != null) {
            return CompletableFuture.failedFuture(stopCause);
        }
        for (Member entry : entries) {
            MemberId id = new MemberId(entry.getId());
            members.put(id, entry);
            if (entry.getStatus() == STATUS_REMOVED || entry.getStatus() == STATUS_FORGOTTEN) {
                discardMessages(id);
            }
        }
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
            Interrupts.runUserCode(() -> Stages.complete(result, failure));
        }
    }

    /** Fails the pending changes and all later ones. */
    synchronized void stop(RuntimeException cause) {
        stopCause = cause;
        reports.execute(() -> complete(Long.MAX_VALUE, cause));
    }
}
