package dev.rafthttp.cli.options;

import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.ITypeConverter;

/**
 * A {@code NAME=URL,NAME=URL} list, as used by {@code --initial-cluster}. As in etcd, names may repeat.
 *
 * @param byName the URLs for each name, in their original order
 */
public record NamedUrls(Map<String, List<URI>> byName) {
    /** The value of an unset option. */
    public static final NamedUrls NONE = new NamedUrls(Map.of());

    /** Converts a list whose names are member IDs. */
    public static final class ById implements ITypeConverter<NamedUrls> {
        @Override
        public NamedUrls convert(String text) {
            return parse(text, "ID=URL");
        }
    }

    /** Parses the list. A URL without a name is assigned to the preceding name. */
    static NamedUrls parse(String text) {
        return parse(text, "NAME=URL");
    }

    private static NamedUrls parse(String text, String syntax) {
        if (text.contains("@")) {
            // Check this first: the errors below quote parts of the text and could leak a password.
            throw new IllegalArgumentException("URLs must not contain user information");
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
                throw new IllegalArgumentException(quoted + "expected " + syntax);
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

    /** Returns the URLs for a name, or an empty list if the name is absent. */
    public List<URI> of(String name) {
        return byName.getOrDefault(name, List.of());
    }

    public List<URI> all() {
        return byName.values().stream().flatMap(List::stream).toList();
    }
}
