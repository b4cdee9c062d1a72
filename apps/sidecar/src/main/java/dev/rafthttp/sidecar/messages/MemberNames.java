package dev.rafthttp.sidecar.messages;

import dev.rafthttp.MemberId;
import java.util.Map;
import java.util.Optional;

/** The names that the options give to members. */
public record MemberNames(Map<MemberId, String> names) {
    /** Copies the names. */
    public MemberNames {
        names = Map.copyOf(names);
    }

    public Optional<String> find(MemberId id) {
        return Optional.ofNullable(names.get(id));
    }

    /** The member with a name. */
    public Optional<MemberId> named(String name) {
        return names.entrySet().stream()
                .filter(each -> each.getValue().equals(name))
                .map(Map.Entry::getKey)
                .findAny();
    }

    /** A member for people: its name, if it has one, and its ID. */
    public String shown(MemberId id) {
        return find(id).map(name -> name + " (" + id + ")").orElseGet(id::toString);
    }
}
