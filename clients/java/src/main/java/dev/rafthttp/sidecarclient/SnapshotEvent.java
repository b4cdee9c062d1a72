package dev.rafthttp.sidecarclient;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The progress of a snapshot transfer, from a {@code snapshot-progress} or {@code snapshot-receiving} event.
 *
 * @param outbound whether the local member is the sender
 * @param peer the remote member
 * @param group the unsigned group ID, or {@link Envelope#NO_GROUP}
 * @param id the transfer ID: {@code PEER-TERM-INDEX} or {@code PEER-GROUP-TERM-INDEX}
 * @param state {@code queued}, {@code resuming}, {@code transferring} or {@code completing}. The last event of an
 *     outbound transfer is {@code finished} or {@code failed}
 * @param bytes the number of bytes received so far
 * @param totalBytes the total size, if known
 * @param bytesPerSecond the transfer rate over the last few seconds
 * @param remaining the estimated time remaining, if known
 * @param retries the number of retries, keyed by reason
 * @param error the error that failed the transfer or caused the last retry
 */
public record SnapshotEvent(
        boolean outbound,
        MemberId peer,
        long group,
        String id,
        String state,
        long bytes,
        OptionalLong totalBytes,
        long bytesPerSecond,
        Optional<Duration> remaining,
        Map<String, Integer> retries,
        Optional<String> error) {

    static SnapshotEvent of(boolean outbound, JsonObject data) {
        Map<String, Integer> retries = new HashMap<>();
        field(data, "retries")
                .ifPresent(all -> all.getAsJsonObject()
                        .asMap()
                        .forEach((reason, count) -> retries.put(reason, count.getAsInt())));
        return new SnapshotEvent(
                outbound,
                MemberId.parse(field(data, "peer").orElseThrow().getAsString()),
                field(data, "group")
                        .map(group -> Long.parseUnsignedLong(group.getAsString()))
                        .orElse(Envelope.NO_GROUP),
                field(data, "id").orElseThrow().getAsString(),
                field(data, "phase")
                        .or(() -> field(data, "state"))
                        .orElseThrow()
                        .getAsString(),
                number(data, "bytes").orElse(0),
                number(data, "totalBytes"),
                number(data, "bytesPerSecond").orElse(0),
                field(data, "remainingSeconds")
                        .map(seconds -> Duration.ofMillis(Math.round(1e3 * seconds.getAsDouble()))),
                Map.copyOf(retries),
                field(data, "error").or(() -> field(data, "lastError")).map(JsonElement::getAsString));
    }

    private static Optional<JsonElement> field(JsonObject data, String name) {
        return Optional.ofNullable(data.get(name));
    }

    private static OptionalLong number(JsonObject data, String name) {
        return field(data, name).stream().mapToLong(JsonElement::getAsLong).findAny();
    }
}
