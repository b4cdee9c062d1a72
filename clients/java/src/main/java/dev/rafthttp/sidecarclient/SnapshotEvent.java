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
 * How far a snapshot with data has come, as the sidecar's events {@code snapshot-progress} and {@code
 * snapshot-receiving} tell.
 *
 * @param outbound whether this member sends it
 * @param peer the other end
 * @param group unsigned, or {@link Envelope#NO_GROUP}
 * @param id {@code PEER-TERM-INDEX}, or {@code PEER-GROUP-TERM-INDEX}
 * @param state {@code queued}, {@code resuming}, {@code transferring} or {@code completing}; at the end of an outbound
 *     one, {@code finished} or {@code failed}
 * @param bytes how many the receiver has
 * @param totalBytes empty while the size is unknown
 * @param bytesPerSecond over the last seconds
 * @param remaining the estimated time until the end; empty if it is unknown
 * @param retries how often the transfer was interrupted and went on, by reason
 * @param error why it has failed, or else the cause of the last retry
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
