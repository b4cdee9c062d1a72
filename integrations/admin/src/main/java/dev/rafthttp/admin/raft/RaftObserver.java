package dev.rafthttp.admin.raft;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.admin.raft.RaftStatus.Follower;
import dev.rafthttp.admin.raft.RaftStatus.Lag;
import dev.rafthttp.admin.raft.RaftStatus.Leaderless;
import dev.rafthttp.admin.raft.RaftStatus.State;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.TransportListener;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Infers Raft state from messages and link events (docs/adr/0013). The observer is passive and never affects delivery.
 *
 * <p>Thread-safe. Time-dependent state is computed on demand, without a background thread. {@link #observe} locks one
 * group and does not allocate for heartbeats or appends. The lock order is table, group, then one of links, timeline,
 * election or snapshot.
 */
public final class RaftObserver {

    /** Groups that are idle for this long are assumed to have been deleted, moved or quiesced. */
    private static final long IDLE_TIMEOUT = TimeUnit.MINUTES.toNanos(5);

    /** Maximum number of lagging followers in the status. */
    private static final int TOP = 10;

    /** Maximum number of leaderless groups in the status, which is polled every second. {@link #groups} has them all. */
    static final int MAX_LEADERLESS = 1000;

    /**
     * Minimum lag for a follower to be listed in the group summary. Shorter lags are normal, because the leader commits
     * an entry as soon as a majority has acknowledged it.
     */
    private static final double NOTABLE_LAG_SECONDS = 1;

    private final Optional<MemberId> self;
    private final LongSupplier clock;
    private final Links links;
    private final Timeline timeline;
    private final Snapshots snapshots;
    private final ObservedGroup single;
    private final GroupTable groups = new GroupTable();
    private final Semaphore followerQuota = new Semaphore(GroupTable.MAX_FOLLOWERS);
    private final LongAdder untracked = new LongAdder();
    private final LongAdder uninterpreted = new LongAdder();
    private volatile boolean hasInterpreted;
    private volatile Optional<Set<MemberId>> knownVoters = Optional.empty();

    /** @param self the local member, or empty if the process relays for all members */
    public RaftObserver(Optional<MemberId> self) {
        this(self, System::nanoTime);
    }

    RaftObserver(Optional<MemberId> self, LongSupplier nanoTime) {
        this.self = self;
        long start = nanoTime.getAsLong();
        clock = () -> nanoTime.getAsLong() - start;
        links = new Links(self, clock);
        timeline = new Timeline();
        snapshots = new Snapshots(clock, links::isDown, this::onSnapshot);
        // Group 0 has its own quota, so that other groups cannot displace its followers.
        single = new ObservedGroup(0, timeline, new Semaphore(ObservedGroup.MAX_MEMBERS), 0);
    }

    /**
     * Observes a message without blocking.
     *
     * @param from the sending member, which may differ from the message's {@code from} outside group 0
     * @param to the receiving member
     */
    public void observe(long group, long from, long to, Message message) {
        if (from == 0 || to == 0 || !ObservedGroup.isInformative(message)) {
            uninterpreted.increment();
            return;
        }
        // Check the flag before setting it, to avoid a contended volatile write for every message.
        if (!hasInterpreted) {
            hasInterpreted = true;
        }
        long now = clock.getAsLong();
        ObservedGroup observed = groupOf(group, now);
        if (observed == null) {
            untracked.increment();
        } else {
            observed.observe(from, to, message, links, now);
        }
    }

    /** Returns a group, which is added if necessary, or null if the table is full. */
    private @Nullable ObservedGroup groupOf(long id, long now) {
        ObservedGroup known = id == 0 ? single : groups.find(id);
        return known != null || groups.isFull()
                ? known
                : groups.add(new ObservedGroup(id, timeline, followerQuota, now));
    }

    private void onSnapshot(ObservedSnapshot snapshot) {
        long now = clock.getAsLong();
        ObservedGroup group = groupOf(snapshot.key().group(), now);
        if (group != null) {
            group.receiving(snapshot, now);
        }
    }

    /** Lists a snapshot that has yet to reach the sender's transport, until the returned action is run. */
    public Runnable snapshotPending(MemberId from, MemberId to, SnapshotProgress transfer) {
        return snapshots.prepare(from, to, transfer);
    }

    /** Records the failure of a snapshot that has not reached the sender's transport. */
    public void snapshotFailed(MemberId from, Envelope snapshot, String error) {
        snapshots.failed(from, snapshot, error);
    }

    /** Returns the listener for a member's transport. The observer learns the members from the transport's peers. */
    public TransportListener linksOf(MemberId member) {
        return peer -> snapshots.listener(member, peer, links.listener(member, peer));
    }

    /** Records a request from a member. The request proves that the member is running, even if it has no link. */
    public void markAlive(MemberId member) {
        links.markAlive(member);
    }

    /**
     * Records whether a member's sidecar has a node. Without one the member takes no part in Raft, even if its links
     * are up.
     */
    public void setNodeAttached(MemberId member, boolean isAttached) {
        links.setNodeAttached(member, isAttached);
    }

    /**
     * Sets the voters of group 0, which cannot be inferred from messages. By default, every member that has a link is
     * assumed to be a voter.
     */
    public void voters(Set<MemberId> members) {
        knownVoters = Optional.of(Set.copyOf(members));
    }

    /** Returns whether a member votes in group 0, which is assumed unless the voters are known. */
    public boolean isVoter(MemberId member) {
        return knownVoters.map(voters -> voters.contains(member)).orElse(true);
    }

    /** Returns whether a member has a local transport with peers, or is such a peer. */
    public boolean isMember(MemberId member) {
        return links.evaluate().members().contains(member);
    }

    /** Returns the peers of a member's local transport, without its remotes. */
    public Set<MemberId> peersOf(MemberId member) {
        return links.peersOf(member);
    }

    /**
     * Sets the listener that is told, repeatedly, whether each member is reachable. It is called with a lock held, and
     * must not call this observer.
     */
    public void onReachability(BiConsumer<MemberId, Boolean> listener) {
        links.onReachability(listener);
    }

    /** Returns the outages of the members that have ever been connected, newest first. */
    List<RaftStatus.Outage> outagesOfConnectedMembers(Function<MemberId, String> names) {
        return links.outages(names, false);
    }

    /** See {@link Timeline#takeResults}. */
    Timeline.Results takeElectionResults() {
        return timeline.takeResults(clock.getAsLong());
    }

    /** Returns the current status, whose texts name members by their IDs. */
    public RaftStatus status() {
        return status(MemberId::toString);
    }

    /**
     * Returns the current status. Runs in time linear in the number of groups.
     *
     * @param names is called with a lock held, and must not call this observer
     */
    public RaftStatus status(Function<MemberId, String> names) {
        Links.View members = links.evaluate();
        List<ObservedGroup.View> all = views(members);
        ObservedGroup.View group = all.get(0);
        boolean isLed = group.state() == State.LED;
        boolean hasCommit = group.commit() > 0;
        return new RaftStatus(
                Instant.now(),
                group.state(),
                Optional.of(true).filter(any -> group.isStale()),
                Optional.of(uninterpreted.sum()).filter(count -> count > 0 && !hasInterpreted),
                group.leader().filter(any -> group.hasLeader()),
                group.leader().filter(any -> !group.hasLeader()),
                Optional.of(group.silentSeconds()).filter(any -> group.isKnown() && !isLed),
                Optional.of(group.term()).filter(term -> term > 0),
                Optional.of(group.commit()).filter(any -> hasCommit),
                Optional.of(group.commitsPerSecond()).filter(any -> hasCommit),
                quorum(group, members),
                group.followers(),
                List.copyOf(members.unreachable()),
                Optional.of(List.copyOf(members.connecting())).filter(ids -> !ids.isEmpty()),
                List.copyOf(members.withoutNode()),
                Optional.of(List.copyOf(members.unknownTo())).filter(ids -> !ids.isEmpty()),
                Optional.of(true).filter(any -> members.isNotAdded()),
                timeline.status(),
                links.outages(names, true),
                snapshots.status(),
                all.size() > 1 ? Optional.of(summary(all, members)) : Optional.empty());
    }

    /** Returns the state of each known group, in the order of their IDs. */
    public List<RaftStatus.Group> groups() {
        return views(links.evaluate()).stream()
                .filter(group -> group.id() != 0 || group.isKnown())
                .sorted(Comparator.comparing(ObservedGroup.View::id, Long::compareUnsigned))
                .map(group -> new RaftStatus.Group(
                        Long.toUnsignedString(group.id()),
                        group.state(),
                        group.leader().filter(any -> group.hasLeader()),
                        group.leader().filter(any -> !group.hasLeader())))
                .toList();
    }

    /** Evicts idle groups and returns views of the rest, starting with group 0. */
    private List<ObservedGroup.View> views(Links.View members) {
        long now = clock.getAsLong();
        groups.removeIf(group -> group.expireIfIdleSince(now - IDLE_TIMEOUT));
        List<ObservedGroup> all = groups.all();
        // A single-member cluster sends no messages, so any earlier observations are stale.
        boolean isAlone = members.members().size() <= 1
                && knownVoters.map(voters -> voters.size() <= 1).orElse(true);
        all.add(0, isAlone ? new ObservedGroup(single.id(), timeline, followerQuota, now) : single);
        return all.stream().map(group -> group.view(members, self, now)).toList();
    }

    private Optional<RaftStatus.Quorum> quorum(ObservedGroup.View group, Links.View members) {
        // A relay has no streams while its local member is down, whereas a sidecar keeps its outbound ones.
        if (!group.isKnown()
                || members.isNotAdded()
                || members.isRemoved()
                || self.filter(members.unreachable()::contains).isPresent()) {
            return Optional.empty();
        }
        Optional<Set<MemberId>> known = knownVoters;
        Set<MemberId> voters = known.orElse(members.members());
        Set<MemberId> connected = new TreeSet<>(voters);
        connected.removeIf(voter -> !members.isReachable(voter));
        if (group.hasLeader()) {
            group.followers().stream()
                    .filter(follower -> !follower.responding())
                    .map(Follower::member)
                    .forEach(connected::remove);
        }
        int needed = voters.size() / 2 + 1;
        long pending = voters.stream().filter(members::isPending).count();
        if (connected.size() < needed && connected.size() + pending >= needed) {
            return Optional.empty();
        }
        return Optional.of(new RaftStatus.Quorum(
                voters.size(), needed, connected.size(), connected.size() - needed, known.isEmpty()));
    }

    private RaftStatus.Groups summary(List<ObservedGroup.View> all, Links.View members) {
        return new RaftStatus.Groups(
                all.size() - 1,
                states(all),
                untracked.sum(),
                leaders(all, members),
                all.stream()
                        .filter(group -> group.state() == State.LEADERLESS)
                        .sorted(Comparator.comparingDouble(ObservedGroup.View::silentSeconds)
                                .reversed()
                                .thenComparing(ObservedGroup.View::id, Long::compareUnsigned))
                        .limit(MAX_LEADERLESS)
                        .map(group -> new Leaderless(
                                Long.toUnsignedString(group.id()), group.leader(), group.silentSeconds()))
                        .toList(),
                all.stream()
                        .flatMap(group -> group.followers().stream()
                                .filter(follower -> follower.lagSeconds().orElse(0.0) >= NOTABLE_LAG_SECONDS)
                                .map(follower -> new Lag(
                                        Long.toUnsignedString(group.id()),
                                        follower.member(),
                                        follower.lagEntries().orElseThrow(),
                                        follower.lagSeconds().orElseThrow())))
                        .sorted(Comparator.comparingDouble(Lag::lagSeconds).reversed())
                        .limit(TOP)
                        .toList());
    }

    private static Map<State, Integer> states(List<ObservedGroup.View> all) {
        Map<State, Integer> states = new EnumMap<>(State.class);
        List.of(State.values()).forEach(state -> states.put(state, 0));
        all.stream()
                .filter(group -> group.id() != 0 || group.isKnown())
                .forEach(group -> states.merge(group.state(), 1, Integer::sum));
        return states;
    }

    private static Map<MemberId, Integer> leaders(List<ObservedGroup.View> all, Links.View members) {
        Map<MemberId, Integer> leaders = new TreeMap<>();
        members.members().forEach(member -> leaders.put(member, 0));
        all.stream()
                .filter(group -> group.state() == State.LED)
                .flatMap(group -> group.leader().stream())
                .forEach(leader -> leaders.computeIfPresent(leader, (member, count) -> count + 1));
        return leaders;
    }

    /**
     * Metric values, aggregated over all groups. A sample cannot be marked as stale, so stale values are left out.
     *
     * @param quorum the quorum of group 0. A stale one is an upper bound, and is kept if it tolerates no failure
     */
    record Totals(
            ObservedGroup.View single,
            Optional<RaftStatus.Quorum> quorum,
            Map<State, Integer> states,
            Map<MemberId, Integer> leaders,
            List<Follower> followers,
            long elections) {}

    Totals totals() {
        Links.View members = links.evaluate();
        List<ObservedGroup.View> all = views(members);
        return new Totals(
                all.get(0),
                quorum(all.get(0), members).filter(quorum -> !all.get(0).isStale() || quorum.tolerates() <= 0),
                states(all),
                leaders(all, members),
                all.stream()
                        .filter(group -> !group.isStale())
                        .flatMap(group -> group.followers().stream())
                        .toList(),
                timeline.wonCount());
    }
}
