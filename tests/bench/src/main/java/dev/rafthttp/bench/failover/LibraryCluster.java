package dev.rafthttp.bench.failover;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.bench.failover.MemberProcess.Instruction;
import dev.rafthttp.bench.library.LibraryJvm;
import dev.rafthttp.bench.link.DelayedPorts;
import dev.rafthttp.bench.link.TemporaryDirectory;
import dev.rafthttp.bench.writes.LogLocation;
import dev.rafthttp.testkit.ChildProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Members on a Java Raft library, each in a {@link MemberProcess}. The one that leads the most groups fails. */
final class LibraryCluster implements Cluster {
    private static final List<String> JAVA_OPTIONS = List.of("-Xmx512m", "-XX:+UseSerialGC");

    private final LibraryJvm library;
    private final int groups;
    private final DelayedPorts ports;
    private final TemporaryDirectory directory = TemporaryDirectory.in(LogLocation.DISK.directory());
    private final List<Member> members = new ArrayList<>();

    /** The first write of each group's latest term. */
    private final Map<Integer, Commit> commits = new ConcurrentHashMap<>();

    private record Commit(int member, long term, long nanos) {}

    private record Status(int led, int leaderless) {}

    private record Member(ChildProcess process, BlockingQueue<Status> statuses, BlockingQueue<Disruption> disruptions) {
        @SuppressWarnings("EnumOrdinal") // Both ends run the same build.
        void send(Instruction instruction) throws IOException {
            OutputStream input = process.process().getOutputStream();
            input.write(instruction.ordinal());
            input.flush();
        }

        <T> T receive(BlockingQueue<T> replies) throws IOException, InterruptedException {
            while (process.isAlive()) {
                T reply = replies.poll(1, TimeUnit.SECONDS);
                if (reply != null) {
                    return reply;
                }
            }
            throw new IOException(process + " exited unexpectedly:\n" + process.output());
        }
    }

    LibraryCluster(LibraryJvm library, int groups, int size, Duration roundTrip) throws IOException {
        this.library = library;
        this.groups = groups;
        ports = new DelayedPorts(size, !roundTrip.isZero());
        ports.setRoundTrip(roundTrip);
        for (int i = 0; i < size; i++) {
            Files.createDirectory(dataOf(i));
            members.add(start(i, true));
        }
    }

    private Path dataOf(int index) {
        return directory.path().resolve("member-" + index);
    }

    private Member start(int index, boolean isFirstStart) {
        List<Object> arguments = new ArrayList<>(List.of(isFirstStart, index, ports.listenPort(index), groups));
        arguments.addAll(ports.dialPorts());
        ChildProcess process = library.command(JAVA_OPTIONS, MemberProcess.class, dataOf(index), arguments)
                .startPiped(directory.path().resolve("member-" + index + ".log"));
        Member member = new Member(process, new LinkedBlockingQueue<>(), new LinkedBlockingQueue<>());
        Thread reader =
                new Thread(() -> process.process().inputReader().lines().forEach(line -> onLine(index, member, line)));
        reader.setDaemon(true);
        reader.start();
        return member;
    }

    /** Skips any output of the library. */
    private void onLine(int index, Member member, String line) {
        long now = System.nanoTime();
        String[] words = line.split(" ", -1);
        if (words[0].equals(MemberProcess.COMMITTED)) {
            commits.merge(
                    Integer.valueOf(words[1]),
                    new Commit(index, Long.parseLong(words[2]), now),
                    (old, next) -> next.term > old.term ? next : old);
        } else if (words[0].equals(MemberProcess.STATUS)) {
            member.statuses.add(new Status(Integer.parseInt(words[1]), Integer.parseInt(words[2])));
        } else if (words[0].equals(MemberProcess.DISRUPTION)) {
            member.disruptions.add(
                    new Disruption(Duration.ofNanos(Long.parseLong(words[1])), Long.parseLong(words[2])));
        }
    }

    /** Returns whether every group has exactly one leader, and every member knows one. */
    private boolean isStable() throws IOException, InterruptedException {
        int led = 0;
        for (Member member : members) {
            Status status = statusOf(member);
            if (status.leaderless > 0) {
                return false;
            }
            led += status.led;
        }
        return led == groups && commits.size() == groups;
    }

    private static Status statusOf(Member member) throws IOException, InterruptedException {
        member.send(Instruction.PRINT_STATUS);
        return member.receive(member.statuses);
    }

    private void awaitStable() {
        await("a leader for every group")
                .atMost(TIMEOUT)
                .pollInterval(POLL_INTERVAL)
                .until(this::isStable);
    }

    /** Returns the member that leads the most groups, with those groups. */
    private Map.Entry<Integer, List<Integer>> busiestLeader() {
        Map<Integer, List<Integer>> groupsByLeader =
                commits.keySet().stream().collect(Collectors.groupingBy(group -> commitOf(group).member));
        return Collections.max(
                groupsByLeader.entrySet(), Map.Entry.comparingByValue(Comparator.comparingInt(List::size)));
    }

    @Override
    public Duration failOver(Fault fault, Duration settle) throws InterruptedException {
        awaitStable();
        TimeUnit.NANOSECONDS.sleep(settle.toNanos());
        var busiest = busiestLeader();
        int victim = busiest.getKey();
        List<Integer> orphans = busiest.getValue();
        List<ChildProcess> processes = List.of(members.get(victim).process);

        long start = fault.strike(processes);
        await("new leaders")
                .atMost(TIMEOUT)
                .pollInterval(POLL_INTERVAL)
                .until(() -> orphans.stream().allMatch(group -> commitOf(group).member != victim));
        long nanos = orphans.stream()
                .mapToLong(group -> commitOf(group).nanos - start)
                .max()
                .orElseThrow();

        fault.repair(processes, () -> members.set(victim, start(victim, false)));
        return Duration.ofNanos(nanos);
    }

    @Override
    public Disruption restartLeader(Duration settle) throws IOException, InterruptedException {
        awaitStable();
        for (Member member : members) {
            member.send(Instruction.START_REQUESTS);
        }
        TimeUnit.NANOSECONDS.sleep(settle.toNanos());
        for (Member member : members) {
            member.send(Instruction.END_WARM_UP);
        }
        // A member reports its status only after it has executed that instruction.
        for (Member member : members) {
            statusOf(member);
        }
        int index = busiestLeader().getKey();
        Member leader = members.get(index);
        List<Member> others =
                members.stream().filter(member -> !member.equals(leader)).toList();

        leader.send(Instruction.SHUT_DOWN);
        if (leader.process.awaitExit(TIMEOUT) != 0) {
            throw new IOException(leader.process + " failed to shut down:\n" + leader.process.output());
        }
        members.set(index, start(index, false));
        awaitStable();

        Disruption all = Disruption.NONE;
        for (Member member : others) {
            member.send(Instruction.FINISH_REQUESTS);
            all = all.and(member.receive(member.disruptions));
        }
        return all;
    }

    private Commit commitOf(int group) {
        return Objects.requireNonNull(commits.get(group));
    }

    @Override
    public void close() {
        members.forEach(member -> member.process.kill());
        ports.close();
        directory.close();
    }
}
