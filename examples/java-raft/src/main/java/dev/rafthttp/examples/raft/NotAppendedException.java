package dev.rafthttp.examples.raft;

import dev.rafthttp.MemberId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reports that a command was not appended to the log. It will never be applied, so it is safe to propose it again. */
public final class NotAppendedException extends Exception {
    private final @Nullable MemberId leader;

    NotAppendedException(String message, @Nullable MemberId leader) {
        super(leader == null ? message : message + "; the leader is member " + leader);
        this.leader = leader;
    }

    /** Returns the member to try next, if one is known. An overloaded leader names itself. */
    public Optional<MemberId> leader() {
        return Optional.ofNullable(leader);
    }
}
