package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Dialect;
import dev.rafthttp.conformance.member.NodeRaft;
import dev.rafthttp.conformance.member.Subject;

/** A precondition that the implementation must meet for a case to run. */
public enum Need {
    PUSH("speaks etcd's dialect"),
    ETCD("speaks the push dialect"),
    MEMBER("is a relay, and leaves this to the member"),
    MESSAGES("does not show what its Raft gets"),
    NO_MAJORITY("asks a majority of its cluster for that, which the suite does not simulate"),
    NODE("has no node that could send"),
    CAPTURED_IDS("cannot be told its ID"),
    REMOVAL("is a relay, and learns of removals from the members");

    private final String otherwise;

    Need(String otherwise) {
        this.otherwise = otherwise;
    }

    boolean isMet(Subject subject) {
        return switch (this) {
            case PUSH -> subject.dialect() == Dialect.PUSH;
            case ETCD -> subject.dialect() == Dialect.ETCD;
            case MEMBER -> !subject.isRelay();
            case MESSAGES, NO_MAJORITY -> subject.raft().showsMessages();
            case NODE -> subject.raft() instanceof NodeRaft;
            case CAPTURED_IDS -> subject.hasCapturedIds();
            case REMOVAL -> subject.raft().canRemove();
        };
    }

    /** Returns the reason to report when a case is skipped. */
    public String otherwise() {
        return otherwise;
    }
}
