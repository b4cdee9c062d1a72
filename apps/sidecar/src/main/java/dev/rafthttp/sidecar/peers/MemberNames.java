package dev.rafthttp.sidecar.peers;

import dev.rafthttp.MemberId;
import java.util.Map;
import java.util.Optional;

/** The configured member names. */
public record MemberNames(Map<MemberId, String> names) {
    public MemberNames {
        names = Map.copyOf(names);
    }

    public Optional<String> find(MemberId id) {
        return Optional.ofNullable(names.get(id));
    }

    /** Returns the member with the given name. */
    public Optional<MemberId> named(String name) {
        return names.entrySet().stream()
                .filter(each -> each.getValue().equals(name))
                .map(Map.Entry::getKey)
                .findAny();
    }

    /** Formats a member for display: its name, if any, and its ID. */
    public String displayName(MemberId id) {
        return find(id).map(name -> name + " (" + id + ")").orElseGet(id::toString);
    }
}
