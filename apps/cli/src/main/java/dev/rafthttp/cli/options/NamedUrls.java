package dev.rafthttp.cli.options;

import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The value of an option such as {@code --initial-cluster}: {@code NAME=URL,NAME=URL}. As in etcd, a name may occur
 * several times.
 *
 * @param byName in the order given
 */
public record NamedUrls(Map<String, List<URI>> byName) {
    /** An option that is not given. */
    public static final NamedUrls NONE = new NamedUrls(Map.of());

    /** A URL without a name belongs to the name before it. */
    static NamedUrls parse(String text) {
        if (text.contains("@")) {
            // Checked first, because the errors below quote parts of the text, which could be parts of a password.
            throw new IllegalArgumentException("expected URLs without user information");
        }
        Map<String, List<URI>> urls = new LinkedHashMap<>();
        String name = "";
        for (String part : text.split(",", -1)) {
            int equals = part.indexOf('=');
            if (equals >= 0 || !part.contains("://")) {
                name = part.substring(0, Math.max(equals, 0)).strip();
            }
            String quoted = text.contains(",") ? "in \"" + part.strip() + "\", " : "";
            if (name.isEmpty()) {
                throw new IllegalArgumentException(quoted + "expected NAME=URL");
            }
            try {
                urls.computeIfAbsent(name, any -> new ArrayList<>())
                        .add(Converters.peerUrl(part.substring(equals + 1)));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(quoted + e.getMessage(), e);
            }
        }
        return new NamedUrls(Collections.unmodifiableMap(urls));
    }

    public Set<String> names() {
        return byName.keySet();
    }

    public boolean isEmpty() {
        return byName.isEmpty();
    }

    /** The URLs of a name; none if it is absent. */
    public List<URI> of(String name) {
        return byName.getOrDefault(name, List.of());
    }

    public List<URI> all() {
        return byName.values().stream().flatMap(List::stream).toList();
    }
}
