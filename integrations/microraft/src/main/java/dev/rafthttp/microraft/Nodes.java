package dev.rafthttp.microraft;

import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.impl.RaftNodeImpl;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** Runs the adapter's tasks on a node's executor, where they may use MicroRaft's state. No method blocks. */
final class Nodes {
    private Nodes() {}

    /** Runs a task after those that are already queued, unless the node terminates first. */
    static void execute(RaftNodeImpl node, Runnable task) {
        submit(node, () -> node.getExecutor().execute(unlessTerminated(node, task)));
    }

    /** Runs a task after a delay, unless the node terminates first. */
    static void schedule(RaftNodeImpl node, Runnable task, long delay, TimeUnit unit) {
        submit(node, () -> node.getExecutor().schedule(unlessTerminated(node, task), delay, unit));
    }

    private static void submit(RaftNode node, Runnable submission) {
        try {
            submission.run();
        } catch (RejectedExecutionException e) {
            // MicroRaft's own executor shuts down with its node.
            if (!isTerminated(node)) {
                throw e;
            }
        }
    }

    private static Runnable unlessTerminated(RaftNode node, Runnable task) {
        return () -> {
            if (!isTerminated(node)) {
                task.run();
            }
        };
    }

    static boolean isTerminated(RaftNode node) {
        return RaftNodeStatus.isTerminal(node.getStatus());
    }

    /** Returns the node's name in log messages and errors. */
    static String nameOf(RaftNode node) {
        return node.getGroupId() instanceof Long group
                ? "replica " + node.getLocalEndpoint() + " of group " + Long.toUnsignedString(group)
                : "member " + node.getLocalEndpoint();
    }
}
