package dev.rafthttp.cli.verify;

import java.util.Locale;
import java.util.Optional;

/** What a node behind a sidecar must do. The rules are tried in this order: after the last one the node has ended. */
enum Rule {
    IDENTITY(
            "The node asks whose the sidecar is before it sends a message.",
            "its first message",
            RequestChecks::identity),
    ORDER("Messages are given to Raft in their order.", "its responses to the appends of a leader", RaftChecks::order),
    RECONNECT(
            "A request whose connection has broken is made again.",
            "new requests in the place of broken ones",
            RequestChecks::reconnect),
    UNREACHABLE(
            "Raft is told which peers' messages were in a connection that broke.",
            "it to lead, and to send a lost entry again",
            RaftChecks::unreachable),
    SNAPSHOT(
            "Raft is told that a snapshot has ended, also when the sidecar was started again.",
            "it to take --entries entries, to lead, and to send a snapshot",
            RaftChecks::snapshot),
    PEERS(
            "Peers that the node has set are set again for each new run of the sidecar.",
            "it to set its peers at a new sidecar",
            RequestChecks::peers),
    PROPOSALS(
            "A proposal that waits for a leader does not delay other messages.",
            "it to lose its leader, and to follow a new one",
            RaftChecks::proposals),
    REMOVAL("A node whose member was removed from the cluster stops.", "it to stop", RequestChecks::removal);

    static final String PAGE = "docs/reference/verify-node.md";

    private final String text;
    private final String awaited;

    @SuppressWarnings("ImmutableEnumChecker") // A method that has no state.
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

    /** What is right. */
    String text() {
        return text;
    }

    /** What the check waits for. "It" is the node. */
    String awaited() {
        return awaited;
    }

    /** Where it is explained. */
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
