package dev.rafthttp.relay.proxy;

import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.codec.MemoryBudget;
import dev.rafthttp.coupling.StreamControl;
import dev.rafthttp.error.RemovedMemberException;
import dev.rafthttp.member.MemberId;
import dev.rafthttp.admin.config.Limits;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.runtime.LogLimiter;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.relay.faults.PostFaults;
import dev.rafthttp.relay.faults.RelayFaults;
import dev.rafthttp.relay.traffic.Traffic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All stand-ins, and the one rule between them: <em>a message that A sent leaves by the transport that stands for A</em>.
 *
 * <p>Changes are made under the lock of this object; messages pass without it.
 */
public final class StandIns implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StandIns.class);

    private final Topology topology;
    private final Traffic traffic;
    private final QueuedThreadPool threads;

    /** One budget for all stand-ins, because they share a heap. */
    private final MemoryBudget received;

    private final Limits limits;

    /** Distinguishes this run from every other relay and run. */
    private final String relay = "rafthttp-" + UUID.randomUUID();

    private final Duration grace;
    private final Map<MemberId, StandIn> standIns = new ConcurrentSkipListMap<>();
    private final RelayEvents events;
    private final Couplings couplings;
    private final ScheduledExecutorService timer;
    private final Map<MemberId, Removal> removed = new ConcurrentSkipListMap<>();
    private final Optional<FaultInjector> faults;

    /**
     * @param log receives the events
     * @param grace how long closing may take
     * @param limits for messages and senders. All stand-ins share one part of the heap
     * @param faults made in the messages; empty: none, and messages pass without any question
     */
    public StandIns(
            Topology topology,
            Traffic traffic,
            EventLog log,
            QueuedThreadPool threads,
            Duration grace,
            Limits limits,
            Optional<FaultInjector> faults) {
        this.topology = topology;
        this.traffic = traffic;
        this.threads = threads;
        this.grace = grace;
        this.limits = limits;
        this.faults = faults;
        this.received = new MemoryBudget(limits.heap().receiveBytes());
        this.timer = Executors.newSingleThreadScheduledExecutor(StandIns::timerThread);
        this.events = new RelayEvents(log, topology, (task, millis) -> schedule(Duration.ofMillis(millis), task));
        this.couplings = new Couplings(topology, this::streams, (pause, task) -> schedule(pause, task), events);
    }

    /** The streams of a member's stand-in, if there is one now. */
    private Optional<StreamControl> streams(MemberId id) {
        return Optional.ofNullable(standIns.get(id)).map(StandIn::streams);
    }

    private static Thread timerThread(Runnable task) {
        Thread thread = new Thread(task, "relay-timer");
        thread.setDaemon(true);
        return thread;
    }

    private void schedule(Duration pause, Runnable task) {
        try {
            timer.schedule(task, pause.toMillis(), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException closed) {
            LOG.trace("nothing is dialled while the relay closes", closed);
        }
    }

    /**
     * Starts with these members.
     *
     * @throws CannotListenException if a URL cannot be bound. After this or any other failure nothing runs
     */
    public synchronized void start(Collection<RelayMember> members) {
        try {
            for (RelayMember member : members) {
                create(member).bind();
            }
            for (StandIn standIn : standIns.values()) {
                members.forEach(standIn::meet);
                standIn.start();
            }
        } catch (Throwable e) {
            close();
            throw e;
        }
    }

    private StandIn create(RelayMember member) {
        traffic.know(member.id());
        Crossing crossing = new Crossing(member.id());
        StandIn standIn = new StandIn(
                member,
                topology,
                traffic,
                crossing,
                crossing.postFaults,
                couplings,
                events,
                threads,
                relay,
                grace,
                limits,
                received);
        standIns.put(member.id(), standIn);
        return standIn;
    }

    /**
     * Adds a member, or moves it, without disturbing the others.
     *
     * @throws CannotListenException if a front cannot be bound; nothing has changed then
     */
    public synchronized void put(RelayMember member) {
        StandIn standIn = standIns.get(member.id());
        if (standIn == null) {
            add(member);
        } else {
            standIn.update(member);
        }
        removed.remove(member.id());
        for (StandIn other : standIns.values()) {
            other.meet(member);
        }
        events.memberPut(member, standIn == null);
        LOG.info("member {} ({}) is at {}, next hop {}", member.id(), member.name(), member.fronts(), member.nextHop());
    }

    private void add(RelayMember member) {
        StandIn standIn = create(member);
        try {
            standIn.bind();
            standIns.values().forEach(other -> standIn.meet(other.member()));
            standIn.start();
        } catch (Throwable e) {
            standIns.remove(member.id());
            standIn.close();
            throw e;
        }
    }

    /** Removes a member: it has no stand-in from now on, and is told that it has been removed. */
    public synchronized void remove(MemberId member) {
        hold(Removal.byApi(member));
        for (StandIn other : standIns.values()) {
            other.forget(member);
        }
        StandIn standIn = standIns.remove(member);
        couplings.forget(member);
        if (standIn != null) {
            standIn.close();
            LOG.info("member {} ({}) has been removed", member, standIn.member().name());
        }
    }

    private void hold(Removal removal) {
        if (removed.putIfAbsent(removal.member(), removal) == null) {
            events.memberRemoved(removal);
        }
    }

    /** The stand-ins of all members, in the order of the members' IDs. */
    public List<StandIn> all() {
        return new ArrayList<>(standIns.values());
    }

    /** The members that are treated as removed, in the order of their IDs. */
    public List<Removal> removed() {
        return new ArrayList<>(removed.values());
    }

    /** Closes all stand-ins at the same time, so that all take no longer than one. */
    @Override
    public synchronized void close() {
        timer.shutdownNow();
        List<Thread> closing = new ArrayList<>();
        standIns.forEach((id, standIn) -> {
            Thread thread = new Thread(standIn::close, "relay-" + id + "-close");
            thread.setDaemon(true);
            thread.start();
            closing.add(thread);
        });
        try {
            for (Thread thread : closing) {
                thread.join(grace.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        standIns.clear();
    }

    /** Passes messages from one stand-in's streams to the streams of another stand-in. */
    private final class Crossing implements RaftCallback {
        private final MemberId standsFor;
        private final LogLimiter malformed = new LogLimiter(System::nanoTime);
        private final LogLimiter snapshots = new LogLimiter(System::nanoTime);

        /** The way from a sender's stream to its stand-in. */
        private final BiFunction<Message, MemberId, CompletionStage<Void>> way;

        private final PostFaults postFaults;

        Crossing(MemberId standsFor) {
            this.standsFor = standsFor;
            if (faults.isPresent()) {
                RelayFaults made =
                        new RelayFaults(faults.get(), standsFor, this::send, StandIns.this::streams, traffic);
                way = made::pass;
                postFaults = made;
            } else {
                way = this::send;
                postFaults = PostFaults.NONE;
            }
        }

        @Override
        public CompletionStage<Void> process(Message message) {
            return process(message, new MemberId(message.getFrom()));
        }

        /** The sender decides, not the message's {@code from}, because members pass on proposals of others. */
        @Override
        public CompletionStage<Void> process(Message message, MemberId sender) {
            if (message.getType() == MessageType.MsgApp && WireTypes.areWrong(message)) {
                dropMalformed(sender);
                return TAKEN;
            }
            traffic.tap().saw(message);
            return way.apply(message, sender);
        }

        private void dropMalformed(MemberId sender) {
            traffic.of(sender, standsFor).dropped(MessageType.MsgApp, "malformed");
            long suppressed = malformed.acquire();
            if (suppressed >= 0) {
                LOG.warn(
                        "dropped MsgApp from member {} to member {}, because a field has the wrong wire type; {} more since the last such line",
                        sender,
                        standsFor,
                        suppressed);
            }
        }

        private CompletionStage<Void> send(Message message, MemberId sender) {
            StandIn standIn = standIns.get(sender);
            if (standIn != null) {
                return standIn.send(message);
            }
            traffic.of(sender, standsFor).dropped(message.getType(), "no_stand_in");
            return TAKEN;
        }

        @Override
        public boolean isIdRemoved(MemberId id) {
            return removed.containsKey(id);
        }

        @Override
        public void reportUnreachable(MemberId id) {
            LOG.debug("member {} is out of reach of member {}'s stand-in", id, standsFor);
        }

        @Override
        public void reportSlow(MemberId id, LinkStatus link) {
            events.slow(standsFor, id, link);
        }

        @Override
        public void reportSnapshot(MemberId id, SnapshotStatus status) {
            long suppressed = snapshots.acquire();
            if (suppressed >= 0) {
                LOG.info(
                        "sending a snapshot from member {} to member {} ended: {}; {} more since the last such line",
                        standsFor,
                        id,
                        status,
                        suppressed);
            }
        }

        @Override
        public void reportRemoved(RemovedMemberException cause) {
            // The member itself is told when it dials the next time.
            LOG.warn(
                    "member {} has been removed from its cluster, as another member says, and is refused until it is"
                            + " added again: {}",
                    standsFor,
                    cause.getMessage());
            hold(Removal.told(standsFor, cause));
            couplings.refuse(standsFor, cause);
        }
    }
}
