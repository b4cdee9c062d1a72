package dev.rafthttp;

import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.internal.util.LongMap;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/**
 * Gives the messages and reports of each group to a callback of its own. Groups can be added and removed at any time, which touches no
 * connection. Any thread; no lock is held while a callback runs, and nothing is allocated.
 */
public final class GroupRouter implements GroupCallback {
    private final GroupCallback member;

    /** Guarded by this. */
    private final LongMap<GroupCallback> groups = new LongMap<>();

    /**
     * Begins without groups.
     *
     * @param member gets what no added group does: messages for unknown groups, on which it may create a replica and {@link #add} it;
     *     messages of {@link Envelope#NO_GROUP}; and all reports about whole members, such as {@link #reportUnreachable}. Streams call
     *     it at the same time, so it may get several messages of a group that it is just adding
     */
    public GroupRouter(GroupCallback member) {
        this.member = Objects.requireNonNull(member, "member");
    }

    /**
     * Routes a group to a callback, of which only the methods that {@link GroupCallback} declares with a group are called.
     *
     * @return false, and nothing changes, if the group has been added already
     * @throws IllegalArgumentException if the group is {@link Envelope#NO_GROUP}
     */
    public synchronized boolean add(long group, GroupCallback replica) {
        Objects.requireNonNull(replica, "replica");
        if (group == Envelope.NO_GROUP) {
            throw new IllegalArgumentException("group is 0, which stands for \"no group\": expected 1 to 2^64 - 1");
        }
        if (groups.get(group) != null) {
            return false;
        }
        groups.put(group, replica);
        return true;
    }

    /**
     * Makes a group unknown again. A call of its callback that has begun goes on.
     *
     * @return whether it had been added
     */
    public synchronized boolean remove(long group) {
        return groups.remove(group) != null;
    }

    /** How many groups have been added and not removed. */
    public synchronized int size() {
        return groups.size();
    }

    private synchronized GroupCallback route(long group) {
        return Objects.requireNonNullElse(groups.get(group), member);
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) throws Exception {
        return route(envelope.group()).process(envelope);
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason reason) {
        route(group).reportDropped(peer, group, reason);
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        route(snapshot.group()).reportSnapshot(snapshot, status);
    }

    @Override
    public void reportSnapshot(MemberId id, SnapshotStatus status) {
        member.reportSnapshot(id, status);
    }

    @Override
    public boolean acceptsUnknownTypes() {
        return member.acceptsUnknownTypes();
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        return member.isIdRemoved(id);
    }

    @Override
    public void reportUnreachable(MemberId id) {
        member.reportUnreachable(id);
    }

    @Override
    public void reportSlow(MemberId id, LinkStatus link) {
        member.reportSlow(id, link);
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        member.reportRemoved(cause);
    }
}
