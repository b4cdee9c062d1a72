package dev.rafthttp.admin.extension;

import dev.rafthttp.MemberId;
import java.util.Map;
import java.util.Optional;

/** The names by which the users of an API know the members. Thread-safe. */
public interface MemberDirectory {

    /** Returns the names of the members that have one. */
    Map<MemberId, String> names();

    /**
     * Looks up a member by name.
     *
     * @throws IllegalArgumentException if the name is ambiguous
     */
    Optional<MemberId> named(String name);
}
