package dev.rafthttp.internal.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.CountedDeflate;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.snapshot.receive.Uploads;
import dev.rafthttp.testkit.Seed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;

/**
 * One deterministic run of a cluster, generated from a seed. A run has four phases:
 *
 * <ol>
 *   <li>Send messages while injecting faults. {@link Checker} and {@link Link#check} verify invariants after every
 *       step of this phase and of all later phases.
 *   <li>Stop injecting faults. Every lane must reconnect and drain its queue, and all other connections must close.
 *   <li>Send messages without faults. Every message must arrive without waiting for the next link heartbeat, even
 *       while streams are being renewed. A stalled peer must not block snapshots to other peers, and a stalled group
 *       must not block other groups.
 *   <li>Close everything. Every message must be accounted for, and no memory, compressor, connection, timer or file
 *       may leak.
 * </ol>
 */
final class Simulation {

    private static final long FAULTS_NANOS = 3 * World.SECONDS;

    /**
     * The time allowed for recovery. It is long enough for the longest fault to end, a stream to time out, and redials
     * to complete even with the maximum dial timeout and backoff.
     */
    private static final long RECOVERY_NANOS = 60 * World.SECONDS;

    /** The simulation that is running on this thread. ERROR log lines are recorded as violations of that simulation. */
    private static final ThreadLocal<World> RUNNING = new ThreadLocal<>();

    private final World world;
    private final Checker checker;
    private final Network network;
    private final Snapshots snapshots;
    private final List<Member> members = new ArrayList<>();
    private final List<Member> allProcesses = new ArrayList<>();
    private final List<Link> allLinks = new ArrayList<>();
    private boolean hasDefaultTimeouts;
    private boolean hasSnapshots;
    private boolean hasCompression;
    private boolean hasQuietStreams;
    private boolean hasGroups;
    private final CountedDeflate compression = new CountedDeflate();

    /** The dialect for each pair of members, keyed by a bit mask of the two member IDs. */
    private final Map<Long, Dialect> dialects = new HashMap<>();

    /** The fingerprint of a run and how often each scenario occurred. */
    record Result(long fingerprint, Map<String, Long> seen) {}

    private Simulation(long seed) {
        world = new World(seed);
        checker = new Checker(world);
        snapshots = new Snapshots(world, checker);
        network = new Network(world, checker, this::member);
    }

    /** Runs the simulation. Throws an {@link AssertionError} that includes the seed if a guarantee is violated. */
    static Result run(long seed) {
        return run(seed, Simulation::run);
    }

    /** Runs a scenario with a lossy high-latency link and no other faults, then partitions one member. */
    static Result runOverWan(long seed) {
        return run(seed, Simulation::overWan);
    }

    /** Runs a scenario in which a member is silent for so long that the dials to it hang, and then returns. */
    static Result runOutage(long seed) {
        return run(seed, Simulation::outage);
    }

    private static Result run(long seed, Consumer<Simulation> scenario) {
        Simulation simulation = new Simulation(seed);
        RUNNING.set(simulation.world);
        try {
            scenario.accept(simulation);
            return new Result(simulation.world.fingerprint(), simulation.checker.seen());
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(
                    e.getMessage() + "\nreplay with: mvn verify -pl rafthttp-core -am -Dtest=SimulationTest "
                            + Seed.howToRepeat(seed),
                    e);
        } finally {
            RUNNING.remove();
        }
    }

    /**
     * Treats ERROR log lines as violations until the returned handle is closed. Also enables DEBUG logging if {@code
     * isReplay} is true.
     */
    static AutoCloseable watchLog(boolean isReplay) {
        Logger logger = (Logger) LoggerFactory.getLogger("dev.rafthttp");
        AppenderBase<ILoggingEvent> errors = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent line) {
                World running = RUNNING.get();
                if (running != null) {
                    running.require(
                            !line.getLevel().equals(Level.ERROR),
                            () -> line.getFormattedMessage()
                                    + (line.getThrowableProxy() == null
                                            ? ""
                                            : ": " + ThrowableProxyUtil.asString(line.getThrowableProxy())));
                }
            }
        };
        Level before = logger.getLevel();
        logger.setLevel(isReplay ? Level.DEBUG : Level.ERROR);
        errors.start();
        logger.addAppender(errors);
        return () -> {
            logger.detachAppender(errors);
            logger.setLevel(before);
        };
    }

    private void overWan() {
        long roundTrip = world.anyOf(List.of(80, 300, 600, 1_100)) * World.MILLIS;
        network.setExtraLatency(roundTrip / 2);
        hasDefaultTimeouts = true;
        hasCompression = world.chance(4);
        start(3);
        // Supply a fake probe result, because the real prober is in the client module and is not available here.
        allLinks.forEach(link -> link.peer.health().probed(new PeerStatus.ProbeStatus(true, roundTrip, 0)));
        // Allow time for the first round-trip measurements.
        pass(20 * World.SECONDS);
        allLinks.forEach(link -> link.lostStreams = 0);
        int first = checker.nextNumber();
        for (int second = 0; second < 20; second++) {
            Link link = world.anyOf(allLinks);
            link.send(checker.newMessage(link, Checker.Sender.RAFT, 100), true);
            if (second % 10 == 0) {
                // Simulate up to three retransmissions, with TCP's timeout doubling each time.
                world.anyOf(network.sockets()).stall((roundTrip + 200 * World.MILLIS) * world.anyOf(List.of(1, 3, 7)));
            }
            pass(World.SECONDS);
        }
        pass(12 * World.SECONDS);
        checker.requireArrived(first);
        allLinks.forEach(link -> world.require(
                link.lostStreams == 0,
                () -> "stream lost at a round trip of " + roundTrip / World.MILLIS + " ms: " + link.peer.status()));

        members.forEach(member -> member.unreachable.clear());
        network.isolate(members.get(0), 100 * World.SECONDS);
        pass(2 * World.SECONDS + 4 * (roundTrip + 8 * World.MILLIS));
        members.forEach(member -> world.require(
                !member.unreachable.isEmpty(),
                () -> "member " + member.id + " got no unreachable report within 2 s plus four round trips of "
                        + roundTrip / World.MILLIS + " ms"));
        world.failIfViolated();
    }

    private void outage() {
        hasDefaultTimeouts = true;
        start(2);
        Link link = members.get(0).links().get(0);
        if (link.peer.dialect() != Dialect.PUSH) {
            // In etcd's dialect, the returning member dials the streams that carry the responses.
            return;
        }
        pass(World.SECONDS);
        Member away = members.get(1);
        long down = 15 * World.SECONDS + world.random.nextLong(10 * World.SECONDS);
        boolean restarts = world.chance(2);
        if (world.chance(2)) {
            // The streams time out just before the member returns, so messages are waiting for the first dial.
            down = 5_400 * World.MILLIS + world.random.nextLong(500 * World.MILLIS);
        }
        if (restarts) {
            restart(away, down, true);
        } else {
            network.isolate(away, down);
        }
        int duringOutage = checker.nextNumber();
        for (long end = world.now() + down; world.now() < end; pass(Math.min(100 * World.MILLIS, end - world.now()))) {
            link.send(checker.newMessage(link, Checker.Sender.RAFT, 100), true);
        }

        for (int millis = 0; !link.peer.streams().isReceiving(StreamType.MESSAGE); millis++) {
            world.require(millis < 10_000, () -> "the returning member has opened no stream");
            world.failIfViolated();
            pass(World.MILLIS);
        }
        int responses = checker.nextNumber();
        for (int i = 0; i < 5; i++) {
            link.send(checker.newMessage(link, Checker.Sender.RAFT, 100), true);
        }
        pass(50 * World.MILLIS);

        checker.requireArrived(responses);
        if (restarts) {
            checker.requireNotArrived(duringOutage, responses);
        }
        world.failIfViolated();
    }

    private void start(int size) {
        for (int id = 1; id <= size; id++) {
            members.add(newProcess(new MemberId(id), hasSnapshots ? Optional.of(new Disk(world)) : Optional.empty()));
        }
        members.forEach(this::addMissingPeers);
    }

    private void run() {
        // Enable snapshots in only some runs, because hashing their data is slow.
        hasSnapshots = world.chance(3);
        hasCompression = world.chance(4);
        hasQuietStreams = world.chance(3);
        hasGroups = world.chance(3);
        network.setHasGroups(hasGroups);
        start(3 + world.random.nextInt(3));
        members.stream()
                .filter(member -> world.chance(4))
                .forEach(member -> network.setProxy(member.id, world.anyOf(List.of(Network.Proxy.values()))));
        withFaults();
        recover();
        withoutFaults();
        if (hasGroups) {
            withMisbehavingGroup();
        }
        if (hasSnapshots) {
            snapshotWithoutFaults();
        }
        close();
    }

    private void pass(long nanos) {
        world.run(nanos, checker::checkChanged);
    }

    private Member newProcess(MemberId id, Optional<Disk> disk) {
        TestConfig config = TestConfig.of(id, new ClusterId(1))
                .queue(world.anyOf(List.of(16, 64, 4096)), world.anyOf(List.of(1 << 20, 16 << 20)))
                .pipeline(1 + world.random.nextInt(4), 8)
                .checksums(world.anyOf(List.of(Checksums.values())))
                .groups(hasGroups)
                .maxMessageBytes(world.anyOf(List.of(256 << 10, 256 << 10, 140 << 10)))
                .snapshotTimeout(Duration.ofMillis(2_400))
                .snapshotRate(anySnapshotRate())
                .heartbeatCoalescing(Duration.ofMillis(world.anyOf(List.of(0, 0, 3))))
                .concurrentSnapshots(1 + world.random.nextInt(3))
                .proxiedStreamAge(Network.PROXY_MAX_AGE.minusSeconds(1));
        if (!hasDefaultTimeouts) {
            // Use timeouts that are shorter than the longest faults, so that some streams time out.
            config.streamTimeout(Duration.ofSeconds(2)).pullStreams(Duration.ofSeconds(2), Duration.ofMillis(100));
        }
        if (hasQuietStreams && !world.chance(4)) {
            // Use the shortest stream timeout at which the quiet extension is still enabled.
            config.streamTimeout(Duration.ofSeconds(5));
        }
        if (hasCompression && !world.chance(4)) {
            config.compression(compression);
        }
        Member member = new Member(world, checker, snapshots, config.build());
        disk.ifPresent(mounted -> member.mount(mounted, !world.chance(12)));
        allProcesses.add(member);
        return member;
    }

    private long anySnapshotRate() {
        return world.anyOf(List.of(0, 0, 512 << 10, 2 << 20));
    }

    private void addMissingPeers(Member member) {
        for (Member other : members) {
            if (member.isRunning() && !other.id.equals(member.id) && member.peer(other.id) == null) {
                long pair = 1L << member.id.value() | 1L << other.id.value();
                Dialect dialect = dialects.computeIfAbsent(pair, any -> world.chance(3) ? Dialect.ETCD : Dialect.PUSH);
                Link link = new Link(world, network, checker, member, other.id, dialect);
                allLinks.add(link);
                member.add(link);
            }
        }
    }

    // Phase 1: sends messages while injecting faults.

    private void withFaults() {
        members.forEach(member -> member.setInterleaving(true));
        network.setLosesPosts(true);
        // Concentrate the traffic and the faults on a few members, so that faults are likely to hit messages in flight.
        List<MemberId> busy = List.of(world.anyOf(members).id, world.anyOf(members).id);
        for (int i = 0; i < 60; i++) {
            long time = world.random.nextLong(FAULTS_NANOS);
            MemberId id = world.chance(5) ? world.anyOf(members).id : world.anyOf(busy);
            world.after(time, () -> {
                Member member = member(id);
                member.host.execute(() -> burst(member));
                if (world.chance(4)) {
                    world.after(world.random.nextLong(5 * World.MILLIS), () -> fault(member(id)));
                }
            });
        }
        if (hasSnapshots) {
            MemberId leader = busy.get(0);
            List<MemberId> followers = members.stream()
                    .map(member -> member.id)
                    .filter(id -> !id.equals(leader))
                    .limit(2)
                    .toList();
            for (int i = 0; i < 10; i++) {
                MemberId to = followers.get(world.chance(4) ? 1 : 0);
                world.after(world.random.nextLong(FAULTS_NANOS - 100 * World.MILLIS), () -> snapshot(leader, to));
            }
        }
        pass(FAULTS_NANOS + 10 * World.MILLIS);
    }

    private Member member(MemberId id) {
        return members.get((int) id.value() - 1);
    }

    /** Sends a snapshot. In many cases, also injects a fault at the sender or the receiver. */
    private void snapshot(MemberId from, MemberId to) {
        member(from).links().stream().filter(link -> link.to.equals(to)).forEach(snapshots::sendAny);
        world.after(world.random.nextLong(world.chance(2) ? 30 * World.MILLIS : 100 * World.MILLIS), () -> {
            Member end = member(world.chance(3) ? from : to);
            long nanos = world.random.nextLong(200 * World.MILLIS);
            switch (world.random.nextInt(10)) {
                case 0, 1 -> restart(end, nanos);
                case 2 -> removePeer(end, nanos);
                case 3 -> end.slowDown(10 * nanos);
                case 4 -> member(from).snapshotRateLimiter.setRate(anySnapshotRate());
                default -> {}
            }
        });
    }

    private void burst(Member member) {
        if (member.links().isEmpty()) {
            return;
        }
        Link link = world.anyOf(member.links());
        int maxBytes = world.chance(10) ? 190 << 10 : 2_000;
        burst(link, 1 + world.random.nextInt(maxBytes < 10_000 && world.chance(8) ? 80 : 6), maxBytes);
    }

    private void burst(Link link, int count, int maxBytes) {
        if (hasGroups && !world.chance(4)) {
            // Sometimes use 1000 groups, which is enough to overflow the smallest slot table.
            int groups = world.chance(4) ? 1000 : 3;
            IntStream.range(0, count)
                    .forEach(i -> link.send(checker.newEnvelopes(link, 1L + world.random.nextInt(groups), maxBytes)));
            return;
        }
        int mode = world.random.nextInt(5);
        for (int i = 0; i < count; i++) {
            if (mode == 0) {
                link.sendWithBackpressure(() -> checker.newMessage(link, Checker.Sender.RELAY, maxBytes));
            } else {
                link.send(checker.newMessage(link, Checker.Sender.RAFT, maxBytes), mode > 1);
            }
        }
        if (mode == 1) {
            link.peer.flush(new Envelope(link.to, Envelope.NO_GROUP, TestMessages.app(1)));
        }
    }

    private void fault(Member near) {
        Member member = world.chance(2) ? near : world.anyOf(members);
        long nanos = world.random.nextLong(world.chance(2) ? 100 * World.MILLIS : 2_500 * World.MILLIS);
        List<Socket> sockets = network.sockets().stream()
                .filter(each -> each.owner.equals(near))
                .toList();
        if (!sockets.isEmpty() && world.chance(2)) {
            Socket socket = world.anyOf(sockets);
            breakConnection(world.chance(2) ? socket : socket.other(), nanos);
            return;
        }
        switch (world.random.nextInt(8)) {
            case 0 -> member.host.suspend(nanos);
            case 1, 2 -> {
                member.slowDown(nanos);
                // Send enough messages to overflow the receiver's proposal queue.
                near.links().stream()
                        .filter(link -> link.to.equals(member.id) && world.chance(4))
                        .forEach(link -> IntStream.range(0, 30)
                                .forEach(i -> near.host.schedule(() -> burst(link, 4, 100), i * World.MILLIS)));
            }
            case 3 -> network.isolate(member, nanos);
            case 4 -> restart(member, nanos);
            case 5 -> renew(member);
            default -> removePeer(member, nanos);
        }
    }

    private void breakConnection(Socket socket, long nanos) {
        switch (world.random.nextInt(7)) {
            case 0 -> socket.stall(nanos);
            case 1 -> socket.silence();
            // Reset only this end, which leaves the connection half-open at the other end.
            case 2 -> socket.reset();
            case 3, 4 -> {
                socket.flipBit();
                socket.other().flipBit();
            }
            default -> {
                socket.reset();
                socket.other().reset();
            }
        }
    }

    private void restart(Member member, long downNanos) {
        restart(member, downNanos, world.chance(2));
    }

    private void restart(Member member, long downNanos, boolean isSilent) {
        if (!member.isRunning()) {
            return;
        }
        if (isSilent) {
            // Simulate a machine failure, in which the peers are not notified that their connections are gone.
            network.isolate(member, downNanos);
        }
        Optional<Disk> left = hasSnapshots ? Optional.of(member.disk().afterCrash(world.chance(3))) : Optional.empty();
        member.stop();
        world.after(downNanos, () -> {
            Member next = newProcess(member.id, left);
            members.set((int) member.id.value() - 1, next);
            addMissingPeers(next);
        });
    }

    private void removePeer(Member member, long nanos) {
        if (member.links().isEmpty()) {
            return;
        }
        member.remove(world.anyOf(member.links()));
        world.after(nanos, () -> addMissingPeers(member));
    }

    private static void renew(Member member) {
        member.certificates++;
        member.links().forEach(link -> link.dialers.renew(Duration.ofMillis(3)));
    }

    // Phase 2: stops the faults and waits for all links to recover.

    private void recover() {
        network.setLosesPosts(false);
        members.forEach(member -> member.setInterleaving(false));
        pass(2_500 * World.MILLIS);
        for (long waited = 0; !isConnected(); waited += 100 * World.MILLIS) {
            world.require(
                    waited < RECOVERY_NANOS,
                    () -> "no recovery after the faults: " + network.sockets().size() + " sockets; "
                            + members.stream()
                                    .flatMap(member -> member.links().stream())
                                    .filter(link -> !link.isIdle())
                                    .map(link -> link.owner.id + " to " + link.peer)
                                    .toList());
            world.failIfViolated();
            pass(100 * World.MILLIS);
        }
    }

    private boolean isConnected() {
        int size = members.size();
        return network.openEnds() == 4 * size * (size - 1)
                && network.sockets().stream().allMatch(Socket::isHealthy)
                && !network.hasSilencedPosts()
                && members.stream().flatMap(member -> member.links().stream()).allMatch(Link::isIdle);
    }

    // Phase 3: verifies that no message is lost in the absence of faults.

    private void withoutFaults() {
        int first = checker.nextNumber();
        allLinks.forEach(Link::resetInDoubt);
        members.forEach(member -> member.stall = new CompletableFuture<>());
        for (int round = 0; round < 3; round++) {
            Member member = world.anyOf(members);
            for (Link link : member.links()) {
                for (int i = 0; hasGroups && link.peer.dialect() == Dialect.PUSH && i < 6; i++) {
                    long group = 1 + i % 3;
                    world.after(
                            world.random.nextLong(10 * World.MILLIS),
                            () -> link.send(checker.newEnvelopes(link, group, 3_000)));
                }
                for (int i = world.random.nextInt(6); i >= 0; i--) {
                    world.after(
                            world.random.nextLong(world.chance(2) ? 100 * World.MICROS : 10 * World.MILLIS),
                            () -> link.send(checker.newMessage(link, Checker.Sender.RAFT, 3_000), true));
                }
            }
            if (world.chance(2)) {
                renew(world.chance(2) ? member : world.anyOf(members));
            }
            members.forEach(each -> each.setInterleaving(true));
            pass(20 * World.MILLIS);
            members.forEach(each -> each.setInterleaving(false));
            pass(150 * World.MILLIS);
            checker.requireArrived(first, group -> group != Member.STALLED_GROUP);
            world.failIfViolated();
        }
        members.forEach(member -> member.stall.complete(null));
        pass(hasGroups ? 300 * World.MILLIS : 0);
        checker.requireArrived(first);
    }

    /**
     * Verifies that groups are isolated from each other. One group stalls, floods the queue and sends oversized
     * messages, and two other groups must be unaffected.
     */
    private void withMisbehavingGroup() {
        Member sender = world.anyOf(members);
        Link link = world.anyOf(sender.links());
        Member receiver = member(link.to);
        // Skip this check if the link uses etcd's dialect, which has no groups, or if the receiver's memory budget
        // cannot hold the largest block.
        if (link.peer.dialect() != Dialect.PUSH || receiver.received.maxBytes() < 1 << 20) {
            return;
        }
        // Wait for pending reportUnreachable() calls, which may be deferred by up to one second.
        pass(World.SECONDS);
        int first = checker.nextNumber();
        long lostStreams = link.lostStreams;
        sender.unreachablePeers.clear();
        sender.droppedGroups.clear();
        receiver.stall = new CompletableFuture<>();
        for (int round = 0; round < 3; round++) {
            for (int i = 0; i < 40; i++) {
                link.send(checker.newEnvelopes(link, Member.STALLED_GROUP, i == 0 ? 190 << 10 : 6_000));
                if (i % 10 == 9) {
                    link.send(checker.newEnvelopes(link, 2 + i / 10 % 2, 3_000));
                }
            }
            if (world.chance(3)) {
                renew(sender);
            }
            pass(400 * World.MILLIS);
            if (link.peer.status().lanes().values().stream().anyMatch(lane -> lane.inFlight() > 1)) {
                // The large message alone can take that long through the smallest TCP window.
                pass(200 * World.MILLIS);
            }
            checker.requireArrived(first, group -> group != Member.STALLED_GROUP);
            world.failIfViolated();
        }
        receiver.stall.complete(null);
        pass(300 * World.MILLIS);
        world.require(link.lostStreams == lostStreams, () -> "misbehaving group caused a stream loss: " + link.peer);
        world.require(
                !sender.unreachablePeers.contains(link.to),
                () -> "misbehaving group caused an unreachable report: " + link.peer);
        world.require(
                Set.of(Member.STALLED_GROUP).containsAll(sender.droppedGroups),
                () -> "drops were reported to groups " + sender.droppedGroups);
        if (sender.droppedGroups.isEmpty()) {
            checker.requireArrived(first);
        }
    }

    /**
     * Verifies that a snapshot completes while snapshots to other peers are stalled. Uses the link that has sent the
     * most snapshots, because it is the most likely to have leaked a snapshot slot.
     */
    private void snapshotWithoutFaults() {
        List<Link> uploading = members.stream()
                .flatMap(member -> member.links().stream())
                .filter(link -> link.peer.dialect() == Dialect.PUSH && member(link.to).uploads != null)
                .toList();
        uploading.stream().max(Comparator.comparingInt(snapshots::sentBetween)).ifPresent(healthy -> {
            CompletableFuture<Void> stall = new CompletableFuture<>();
            List<Link> stalled = uploading.stream()
                    .filter(link -> link.owner.equals(healthy.owner) && !link.equals(healthy))
                    .toList();
            for (Link link : stalled) {
                member(link.to).snapshotStall = stall;
                snapshots.sendWithoutFaults(link);
                checker.saw("snapshot: beside a stalled peer");
            }
            snapshots.sendWithoutFaults(healthy);
            awaitSnapshots(healthy);
            stall.complete(null);
            stalled.forEach(this::awaitSnapshots);
        });
    }

    private void awaitSnapshots(Link link) {
        for (int i = 0; !link.isIdle(); i++) {
            world.require(i < 40, () -> "snapshot did not complete: " + link.peer.status());
            world.failIfViolated();
            pass(50 * World.MILLIS);
        }
    }

    // Phase 4: stops all members and checks for leaks.

    private void close() {
        members.forEach(Member::stop);
        pass(10 * World.SECONDS);
        allLinks.forEach(Link::checkClosed);
        allProcesses.forEach(
                member -> world.require(member.received.usedBytes() == 0, () -> "memory leaked: " + member.received));
        world.require(network.openEnds() == 0, () -> network.openEnds() + " sockets leaked");
        world.require(
                compression.nativeBytes() == 0,
                () -> compression.nativeBytes() + " compressors or decompressors leaked");
        if (hasSnapshots) {
            // A lost request to cancel an upload times out after up to twice the stream timeout and its margin.
            pass(40 * World.SECONDS);
        }
        world.require(world.pendingSteps().isEmpty(), () -> "timers leaked: " + world.pendingSteps());
        if (hasSnapshots) {
            snapshots.checkClosed();
            expireFiles();
        }
        world.failIfViolated();
    }

    /**
     * Verifies that the only remaining files are partial snapshot uploads, and that a new process deletes them once
     * they expire.
     */
    private void expireFiles() {
        pass(3_600 * World.SECONDS);
        for (Member member : allProcesses) {
            Disk disk = member.disk();
            world.require(member.heldRequests == 0, () -> member.heldRequests + " requests have no response");
            world.require(
                    disk.files().stream().allMatch(file -> file.toString().endsWith(".part")),
                    () -> "files leaked: " + disk.files());
            Uploads next = member.startUploads();
            pass(10 * World.MILLIS);
            next.close();
            pass(10 * World.MILLIS);
            world.require(disk.files().isEmpty(), () -> "files have not expired: " + disk.files());
            world.require(disk.close() == 0, () -> "a file of member " + member.id + " is still open");
        }
    }
}
