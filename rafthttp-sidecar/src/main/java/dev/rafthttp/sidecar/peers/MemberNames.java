package dev.rafthttp.sidecar.peers;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Terminal;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The names under which the tools show the members: those that the node states, or else those in the options. They need
 * not be unique, and must never be used for an access check. Thread-safe.
 */
public final class MemberNames {
    /** Enough for a UUID, or for a typical host name with a port. */
    private static final int MAX_CHARACTERS = 64;

    /** Enough for every outage and election that the status retains. */
    private static final int MAX_FORMER = 128;

    private final Map<MemberId, String> configured;
    private volatile Map<MemberId, String> names;

    /** The names of the members that have left, oldest first. */
    @GuardedBy("this") private final Map<MemberId, String> former = new LinkedHashMap<>();

    public MemberNames(Map<MemberId, String> configured) {
        this.configured = Map.copyOf(configured);
        names = merge(Map.of());
    }

    /** Replaces the names that the node has stated. */
    synchronized void state(Map<MemberId, String> stated) {
        names.forEach((id, name) -> {
            if (!stated.containsKey(id)) {
                former.putIfAbsent(id, name);
            }
        });
        former.keySet().removeAll(stated.keySet());
        while (former.size() > MAX_FORMER) {
            former.remove(former.keySet().iterator().next());
        }
        names = merge(stated);
    }

    private Map<MemberId, String> merge(Map<MemberId, String> stated) {
        Map<MemberId, String> merged = new HashMap<>();
        for (Map<MemberId, String> source : List.of(configured, stated)) {
            source.forEach((id, name) -> {
                if (!name.isBlank() && !name.equals(id.toString())) {
                    merged.put(id, printable(name));
                }
            });
        }
        return merged;
    }

    private static String printable(String name) {
        String escaped = Terminal.escaped(name);
        return escaped.codePointCount(0, escaped.length()) <= MAX_CHARACTERS
                ? escaped
                : escaped.substring(0, escaped.offsetByCodePoints(0, MAX_CHARACTERS - 1)) + "…";
    }

    public Map<MemberId, String> all() {
        return Map.copyOf(names);
    }

    /** Returns the names of the current members, and of those that have left recently. */
    public synchronized Map<MemberId, String> includingFormer() {
        Map<MemberId, String> all = new TreeMap<>(names);
        all.putAll(former);
        return all;
    }

    public Optional<String> find(MemberId id) {
        return Optional.ofNullable(names.get(id));
    }

    /** Returns the members with the given name, which may be the stated or the displayed one. */
    public List<MemberId> named(String name) {
        String displayed = printable(name);
        return names.entrySet().stream()
                .filter(each -> each.getValue().equals(displayed))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Formats a member for display: its name, if any, and its ID. */
    public String displayName(MemberId id) {
        return find(id).map(name -> name + " (" + id + ")").orElseGet(id::toString);
    }
}
