package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.codec.GroupFrames;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.protocol.Protocol;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What the reader of a stream accepts, as it states when the stream opens; "Limits" in docs/reference/protocol.md.
 *
 * @param maxMessageBytes the largest message, 1 or more
 * @param groupSlots the size of its table of groups, 1 or more
 */
public record StreamLimits(int maxMessageBytes, int groupSlots) {
    /** Of a reader that states nothing, such as etcd. */
    public static final StreamLimits UNSTATED = new StreamLimits(Integer.MAX_VALUE, GroupFrames.MAX_SLOTS);

    private static final Pattern POSITIVE = Pattern.compile("[1-9]\\d{0,17}");
    private static final int MIN_SLOTS = 16;

    /** A table has one slot for each KiB of the memory for a peer. */
    private static final int BYTES_PER_SLOT = 1 << 10;

    /** The memory for a peer also holds the blocks that both its streams are verifying or decompressing. */
    private static final int BLOCK_BUFFER_BYTES = 512 << 10;

    /** @param budget the memory for what one peer sends. A message that does not fit there would close its stream */
    static StreamLimits of(TransportConfig config, MemoryBudget budget) {
        long memory = budget.maxBytes();
        long fitting = Math.max(MemoryBudget.FREE_BYTES, memory - BLOCK_BUFFER_BYTES);
        long slots = Math.max(MIN_SLOTS, Math.min(GroupFrames.MAX_SLOTS, memory / BYTES_PER_SLOT));
        return new StreamLimits((int) Math.min(config.limits().messageBytes(), fitting), (int) slots);
    }

    /** Reads the headers of a request or response. One that is missing or malformed states no limit. */
    public static StreamLimits parse(Function<String, @Nullable String> headers) {
        return new StreamLimits(
                atMost(headers.apply(Protocol.MAX_MESSAGE_BYTES), UNSTATED.maxMessageBytes),
                atMost(headers.apply(Protocol.GROUP_SLOTS), UNSTATED.groupSlots));
    }

    private static int atMost(@Nullable String value, int max) {
        return value != null && POSITIVE.matcher(value).matches() ? (int) Math.min(max, Long.parseLong(value)) : max;
    }

    /** Sets the headers of a request or response. */
    public void writeTo(BiConsumer<String, String> headers, Extensions extensions) {
        headers.accept(Protocol.MAX_MESSAGE_BYTES, Integer.toString(maxMessageBytes));
        if (extensions.hasGroups()) {
            headers.accept(Protocol.GROUP_SLOTS, Integer.toString(groupSlots));
        }
    }
}
