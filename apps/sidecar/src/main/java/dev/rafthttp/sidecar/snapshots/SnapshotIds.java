package dev.rafthttp.sidecar.snapshots;

import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.spi.FileSnapshotStore;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Formats and parses snapshot IDs for paths and events. Numbers are unsigned decimals without padding, as in JSON
 * messages.
 */
final class SnapshotIds {
    private static final Pattern ID = Pattern.compile("(?:([1-9][0-9]*)-)?(0|[1-9][0-9]*)-(0|[1-9][0-9]*)");

    private SnapshotIds() {}

    /** Returns GROUP-TERM-INDEX, or TERM-INDEX for group 0. */
    static String of(FileSnapshotStore.Key key) {
        return (key.group() == 0 ? "" : Long.toUnsignedString(key.group()) + "-") + Long.toUnsignedString(key.term())
                + "-" + Long.toUnsignedString(key.index());
    }

    /** Returns the ID of a transfer to or from a peer. */
    static String of(MemberId peer, FileSnapshotStore.Key key) {
        return peer + "-" + of(key);
    }

    /**
     * Parses the result of {@link #of(FileSnapshotStore.Key)}. Returns empty if the ID is malformed or a number exceeds
     * 64 bits.
     */
    static Optional<FileSnapshotStore.Key> parse(String id) {
        Matcher numbers = ID.matcher(id);
        if (!numbers.matches()) {
            return Optional.empty();
        }
        try {
            return Optional.of(new FileSnapshotStore.Key(
                    numbers.group(1) == null ? 0 : Long.parseUnsignedLong(numbers.group(1)),
                    Long.parseUnsignedLong(numbers.group(2)),
                    Long.parseUnsignedLong(numbers.group(3))));
        } catch (NumberFormatException tooLarge) {
            return Optional.empty();
        }
    }

    /** Returns {@code {"id": …}}, the base object for responses and events. */
    static JsonObject json(String id) {
        JsonObject json = new JsonObject();
        json.addProperty("id", id);
        return json;
    }
}
