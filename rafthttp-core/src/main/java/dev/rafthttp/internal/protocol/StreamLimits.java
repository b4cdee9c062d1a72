package dev.rafthttp.internal.protocol;

import dev.rafthttp.internal.codec.GroupFrames;
import dev.rafthttp.internal.config.TransportConfig;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The limits that a reader announces when a stream opens. See "Limits" in docs/reference/protocol.md.
 *
 * @param maxMessageBytes the message size limit, at least 1
 * @param groupSlots the size of the reader's slot table, at least 1
 */
public record StreamLimits(int maxMessageBytes, int groupSlots) {
    /** Used for readers that announce no limits, such as etcd. */
    public static final StreamLimits UNSTATED = new StreamLimits(Integer.MAX_VALUE, GroupFrames.MAX_SLOTS);

    private static final Pattern POSITIVE = Pattern.compile("[1-9]\\d{0,17}");
    private static final int MIN_SLOTS = 16;

    /**
     * The slot table size is a peer's share of the memory budget divided by this value. Each peer has four tables, a
     * slot occupies about 256 bytes, and all tables together may use a quarter of the budget.
     */
    private static final int BUDGET_BYTES_PER_SLOT = 4 * 256 * 4;

    public static StreamLimits of(TransportConfig config) {
        long slots = config.memory().maxBytes() / config.memory().peers() / BUDGET_BYTES_PER_SLOT;
        return new StreamLimits(
                config.maxMessageBytes(), (int) Math.max(MIN_SLOTS, Math.min(GroupFrames.MAX_SLOTS, slots)));
    }

    /** Parses request or response headers. A missing or malformed header means no limit. */
    public static StreamLimits parse(Function<String, @Nullable String> headers) {
        return new StreamLimits(
                atMost(headers.apply(Protocol.MAX_MESSAGE_BYTES), UNSTATED.maxMessageBytes),
                atMost(headers.apply(Protocol.GROUP_SLOTS), UNSTATED.groupSlots));
    }

    private static int atMost(@Nullable String value, int max) {
        return value != null && POSITIVE.matcher(value).matches() ? (int) Math.min(max, Long.parseLong(value)) : max;
    }

    /** Writes these limits to the headers of a request or response. */
    public void writeTo(BiConsumer<String, String> headers, Extensions extensions) {
        headers.accept(Protocol.MAX_MESSAGE_BYTES, Integer.toString(maxMessageBytes));
        if (extensions.hasGroups()) {
            headers.accept(Protocol.GROUP_SLOTS, Integer.toString(groupSlots));
        }
    }
}
