package dev.rafthttp.cli.verify;

import java.util.Locale;
import java.util.Optional;

/**
 * The externally observable rules of the client contract. They are checked in declaration order; {@link #REMOVAL} must
 * be last because it stops the node.
 */
enum Rule {
    IDENTITY(
            "The node checks the sidecar's identity before it sends a message.",
            "the node's first message",
            RequestChecks::identity),
    ORDER("Messages reach Raft in order.", "the node to acknowledge appends", RaftChecks::order),
    RECONNECT(
            "The node reconnects when a streaming request is closed.",
            "the node to retry aborted requests",
            RequestChecks::reconnect),
    SESSION(
            "The node closes the whole session when any streaming request is closed.",
            "the node to start a new session",
            RequestChecks::session),
    INVALID(
            "A message that cannot be decoded does not end the session.",
            "the node to skip an invalid message",
            RequestChecks::invalid),
    LARGE(
            "Snapshots are delivered to Raft with their data, regardless of size.",
            "the node to read a large snapshot",
            SnapshotChecks::large),
    UNREACHABLE(
            "When a session ends, all peers contacted in that session are reported to Raft as unreachable.",
            "the node to become leader and resend a lost entry",
            RaftChecks::unreachable),
    DROPS(
            "Messages that the sidecar drops are reported to Raft.",
            "the node to become leader and resend a dropped entry",
            RaftChecks::drops),
    SNAPSHOT(
            "Every snapshot result is reported to Raft, even if the sidecar restarts.",
            "the node to compact its log, become leader and send a snapshot",
            SnapshotChecks::report),
    PEERS(
            "The node retries peer updates and holds messages to new peers until an update succeeds.",
            "the node to restore its peers after a sidecar restart",
            RequestChecks::peers),
    STALE(
            "When a session ends, pending proposals are discarded.",
            "the node to lose its leader and its session",
            RaftChecks::stale),
    PROPOSALS(
            "A proposal waiting for a leader does not delay other messages.",
            "the node to lose its leader and follow a new one",
            RaftChecks::proposals),
    REMOVAL("The node stops when it is removed from the cluster.", "the node to stop", RequestChecks::removal);

    static final String PAGE = "docs/reference/verify-node.md";

    private final String text;
    private final String awaited;

    @SuppressWarnings("ImmutableEnumChecker") // Always a stateless method reference, so the enum remains immutable.
    private final Check check;

    @FunctionalInterface
    private interface Check {
        Verdict run(NodeFixture fixture) throws InterruptedException;
    }

    Rule(String text, String awaited, Check check) {
        this.awaited = awaited;
        this.text = text;
        this.check = check;
    }

    static Optional<Rule> named(String name) {
        for (Rule rule : values()) {
            if (rule.toString().equals(name)) {
                return Optional.of(rule);
            }
        }
        return Optional.empty();
    }

    /** Returns a one-sentence description of the rule. */
    String text() {
        return text;
    }

    /** Returns the progress text to print while the check runs. */
    String awaited() {
        return awaited;
    }

    /** Returns a link to the rule's documentation. */
    String page() {
        return PAGE + "#" + this;
    }

    Verdict runCheck(NodeFixture fixture) throws InterruptedException {
        return check.run(fixture);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
