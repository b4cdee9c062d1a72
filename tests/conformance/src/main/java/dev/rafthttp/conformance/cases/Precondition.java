package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Dialect;
import dev.rafthttp.conformance.member.NodeRaft;
import dev.rafthttp.conformance.member.Subject;

/** A precondition that the implementation must meet for a case to run. */
public enum Precondition {
    PUSH("uses etcd's dialect"),
    ETCD("uses the push dialect"),
    MEMBER("is a relay and forwards this request to the member"),
    MESSAGES("does not expose delivered messages"),
    NO_MAJORITY("needs a quorum for this request, which the suite does not simulate"),
    NODE("has no node API for sending messages"),
    CAPTURED_IDS("does not have a configurable member ID"),
    REMOVAL("is a relay and cannot remove members");

    private final String reason;

    Precondition(String reason) {
        this.reason = reason;
    }

    boolean isMet(Subject subject) {
        return switch (this) {
            case PUSH -> subject.dialect() == Dialect.PUSH;
            case ETCD -> subject.dialect() == Dialect.ETCD;
            case MEMBER -> !subject.isRelay();
            case MESSAGES, NO_MAJORITY -> subject.raft().exposesMessages();
            case NODE -> subject.raft() instanceof NodeRaft;
            case CAPTURED_IDS -> subject.hasCapturedIds();
            case REMOVAL -> subject.raft().canRemove();
        };
    }

    /** Returns the reason to report when a case is skipped. */
    public String reason() {
        return reason;
    }
}
