package dev.rafthttp.nemesis.run;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.safety.HistoryChecker.Start;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Tracks whose node is running, and which stops the test has announced. Thread-safe. */
final class Nodes {
    @GuardedBy("this") private final Map<MemberId, Node> nodes = new TreeMap<>();

    private static final class Node {
        boolean isRunning;
        boolean hasStarted;
        long reconnects;
        Restart restart = Restart.NONE;

        /** Refers to the next stop while the node runs, and to the current one otherwise. */
        boolean isStopExpected;
    }

    /** The progress of a restart by the nemesis, which neither needs nor uses up an announcement of the test. */
    enum Restart {
        NONE,
        KILLING,
        STARTING
    }

    /** Returns what is known about the node if it has just connected. */
    synchronized Optional<Start> setRunning(MemberId member, boolean isRunning) {
        Node node = node(member);
        boolean connects = isRunning && !node.isRunning;
        node.isRunning = isRunning;
        if (!connects) {
            return Optional.empty();
        }
        if (node.restart == Restart.STARTING) {
            node.restart = Restart.NONE;
            return Optional.of(Start.RECOVERED);
        }
        Start start = node.hasStarted && node.isStopExpected ? Start.NEW_PROCESS : Start.UNKNOWN;
        node.reconnects += node.hasStarted && !node.isStopExpected ? 1 : 0;
        node.hasStarted = true;
        node.isStopExpected = false;
        return Optional.of(start);
    }

    synchronized void setRestart(MemberId member, Restart restart) {
        node(member).restart = restart;
    }

    synchronized void endRestarts() {
        nodes.values().forEach(node -> node.restart = Restart.NONE);
    }

    /** Returns the members that the nemesis has started, and that have not connected yet. */
    synchronized List<MemberId> starting() {
        return nodes.keySet().stream()
                .filter(member -> node(member).restart == Restart.STARTING)
                .toList();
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
                    return node.hasStarted && !node.isRunning && !node.isStopExpected && node.restart == Restart.NONE;
                })
                .toList();
    }

    /** Returns how often a node has returned from a stop that was not announced. */
    synchronized long reconnects(MemberId member) {
        return node(member).reconnects;
    }

    private synchronized Node node(MemberId member) {
        return nodes.computeIfAbsent(member, any -> new Node());
    }
}
