package dev.rafthttp.admin.json;

import dev.rafthttp.SnapshotProgress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The JSON form of {@link SnapshotProgress}.
 *
 * @param direction {@code to} for an outgoing snapshot, or {@code from} for an incoming one
 * @param term the term as a decimal string, because JSON numbers cannot represent all 64-bit values
 * @param index the index as a decimal string
 * @param remainingSeconds the estimated remaining time. It is a duration rather than a timestamp, because the client's
 *     clock may differ from the server's
 */
public record SnapshotDocument(
        String direction,
        Optional<String> group,
        String term,
        String index,
        String state,
        long bytes,
        Optional<Long> totalBytes,
        long bytesPerSecond,
        Optional<Double> remainingSeconds,
        Map<String, Integer> retries,
        Optional<String> lastError) {

    public static SnapshotDocument of(SnapshotProgress progress) {
        Map<String, Integer> retries = new LinkedHashMap<>();
        progress.retries().forEach((reason, count) -> retries.put(reason.label(), count));
        return new SnapshotDocument(
                progress.outbound() ? "to" : "from",
                Documents.group(progress.group()),
                Long.toUnsignedString(progress.term()),
                Long.toUnsignedString(progress.index()),
                progress.state().label(),
                progress.bytes(),
                progress.totalBytes().stream().boxed().findAny(),
                progress.bytesPerSecond(),
                progress.remaining().map(remaining -> remaining.toMillis() / 1e3),
                retries,
                progress.lastError());
    }
}
