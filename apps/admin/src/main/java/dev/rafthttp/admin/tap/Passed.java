package dev.rafthttp.admin.tap;

import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.raftpb.Message;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A message that has passed. All readers of the tap share it, and the line that it becomes. Any thread; two that need the line at
 * the same time may both make it.
 */
final class Passed {
    /** The line of a larger message is made for each reader, because lines that wait count against no limit. */
    private static final int MAX_SHARED_BYTES = 256;

    private final Instant time = Instant.now();
    private final Routed routed;
    private @Nullable String text;
    private @Nullable String json;

    Passed(Routed routed) {
        this.routed = routed;
    }

    Message message() {
        return routed.message();
    }

    String line(TapLine form) {
        if (message().getSerializedSize() > MAX_SHARED_BYTES) {
            return form.of(time, routed);
        }
        // A String is safe to share without a lock.
        String known = form == TapLine.JSON ? json : text;
        if (known != null) {
            return known;
        }
        String made = form.of(time, routed);
        if (form == TapLine.JSON) {
            json = made;
        } else {
            text = made;
        }
        return made;
    }

    @Override
    public String toString() {
        return line(TapLine.TEXT);
    }
}
