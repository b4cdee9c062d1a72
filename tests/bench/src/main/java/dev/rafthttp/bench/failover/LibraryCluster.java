package dev.rafthttp.bench.failover;

import static org.awaitility.Awaitility.await;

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

    private record Member(ChildProcess process, BlockingQueue<Status> statuses) {}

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
        Member member = new Member(process, new LinkedBlockingQueue<>());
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
        OutputStream input = member.process.process().getOutputStream();
        input.write('\n');
        input.flush();
        while (member.process.isAlive()) {
            Status status = member.statuses.poll(1, TimeUnit.SECONDS);
            if (status != null) {
                return status;
            }
        }
        throw new IOException(member.process + " exited unexpectedly:\n" + member.process.output());
    }

    @Override
    public Duration failOver(Fault fault, Duration settle) throws InterruptedException {
        await("a leader for every group")
                .atMost(TIMEOUT)
                .pollInterval(POLL_INTERVAL)
                .until(this::isStable);
        TimeUnit.NANOSECONDS.sleep(settle.toNanos());
        Map<Integer, List<Integer>> groupsByLeader =
                commits.keySet().stream().collect(Collectors.groupingBy(group -> commitOf(group).member));
        var busiest = Collections.max(
                groupsByLeader.entrySet(), Map.Entry.comparingByValue(Comparator.comparingInt(List::size)));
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
