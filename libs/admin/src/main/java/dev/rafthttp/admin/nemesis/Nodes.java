package dev.rafthttp.admin.nemesis;

import dev.rafthttp.MemberId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Tracks whose node is running, and which stops the test has announced. Thread-safe. */
final class Nodes {
    private final RunClock clock;
    private final Map<MemberId, Node> nodes = new TreeMap<>();

    private static final class Node {
        boolean isRunning;
        boolean hasStarted;
        long stoppedNanos;

        /** Refers to the next stop while the node runs, and to the current one otherwise. */
        boolean isStopExpected;
    }

    Nodes(RunClock clock) {
        this.clock = clock;
    }

    synchronized void setRunning(MemberId member, boolean isRunning) {
        Node node = node(member);
        if (isRunning && !node.isRunning) {
            node.hasStarted = true;
            node.isStopExpected = false;
        } else if (!isRunning && node.isRunning) {
            node.stoppedNanos = clock.nanoTime();
        }
        node.isRunning = isRunning;
    }

    synchronized void expectStop(MemberId member) {
        node(member).isStopExpected = true;
    }

    synchronized boolean isRunning(MemberId member) {
        return node(member).isRunning;
    }

    synchronized boolean isStoppedAsExpected(MemberId member) {
        return !isRunning(member) && node(member).isStopExpected;
    }

    /** Returns the members whose node stopped without an announcement, at least the given time ago. */
    synchronized List<MemberId> stoppedUnexpectedly(Duration ago) {
        long now = clock.nanoTime();
        return nodes.keySet().stream()
                .filter(member -> {
                    Node node = node(member);
                    return node.hasStarted && !node.isRunning && !node.isStopExpected && now - node.stoppedNanos >= ago.toNanos();
                })
                .toList();
    }

    private Node node(MemberId member) {
        return nodes.computeIfAbsent(member, any -> new Node());
    }
}
