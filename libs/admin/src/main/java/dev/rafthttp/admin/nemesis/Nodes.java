package dev.rafthttp.admin.nemesis;

import dev.rafthttp.MemberId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Tracks whose node is running, and which stops the test has announced. Thread-safe. */
final class Nodes {
    private final Map<MemberId, Node> nodes = new TreeMap<>();

    private static final class Node {
        boolean isRunning;
        boolean hasStarted;
        long reconnects;

        /** Refers to the next stop while the node runs, and to the current one otherwise. */
        boolean isStopExpected;
    }

    synchronized void setRunning(MemberId member, boolean isRunning) {
        Node node = node(member);
        if (isRunning && !node.isRunning) {
            node.reconnects += node.hasStarted && !node.isStopExpected ? 1 : 0;
            node.hasStarted = true;
            node.isStopExpected = false;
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

    /** Returns the members whose node stopped without an announcement. */
    synchronized List<MemberId> stoppedUnexpectedly() {
        return nodes.keySet().stream()
                .filter(member -> {
                    Node node = node(member);
                    return node.hasStarted && !node.isRunning && !node.isStopExpected;
                })
                .toList();
    }

    /** Returns how often a node has returned from a stop that was not announced. */
    synchronized long reconnects(MemberId member) {
        return node(member).reconnects;
    }

    private Node node(MemberId member) {
        return nodes.computeIfAbsent(member, any -> new Node());
    }
}
