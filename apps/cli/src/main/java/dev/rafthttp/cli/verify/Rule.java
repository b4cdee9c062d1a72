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
            "its first message",
            RequestChecks::identity),
    ORDER("Messages reach Raft in order.", "its responses to the appends of a leader", RaftChecks::order),
    RECONNECT("The node reconnects when a request ends.", "it to repeat broken requests", RequestChecks::reconnect),
    SESSION("When one request ends, all of them end.", "it to start a new session", RequestChecks::session),
    INVALID(
            "A message that cannot be decoded does not end the session.",
            "it to skip an invalid message",
            RequestChecks::invalid),
    LARGE("A snapshot of any size reaches Raft with its data.", "it to read a large snapshot", SnapshotChecks::large),
    UNREACHABLE(
            "When a session ends, its recipients are reported to Raft as unreachable.",
            "it to lead, and to resend a lost entry",
            RaftChecks::unreachable),
    DROPS(
            "Messages that the sidecar drops are reported to Raft.",
            "it to lead, and to resend a dropped entry",
            RaftChecks::drops),
    SNAPSHOT(
            "Each snapshot is reported to Raft when it ends, also if the sidecar restarts.",
            "it to accept --entries entries, to lead, and to send a snapshot",
            SnapshotChecks::report),
    PEERS(
            "The node retries its peers until the sidecar has them, and messages to them wait.",
            "it to set its peers at a new sidecar",
            RequestChecks::peers),
    STALE(
            "When a session ends, waiting proposals are discarded.",
            "it to lose its leader and its session",
            RaftChecks::stale),
    PROPOSALS(
            "A proposal that waits for a leader does not delay other messages.",
            "it to lose its leader, and to follow a new one",
            RaftChecks::proposals),
    REMOVAL("A node whose member was removed from the cluster stops.", "it to stop", RequestChecks::removal);

    static final String PAGE = "docs/reference/verify-node.md";

    private final String text;
    private final String awaited;

    @SuppressWarnings("ImmutableEnumChecker") // Always a stateless method reference.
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

    Verdict tryOn(NodeFixture fixture) throws InterruptedException {
        return check.run(fixture);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
