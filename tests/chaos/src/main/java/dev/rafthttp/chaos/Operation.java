package dev.rafthttp.chaos;

import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Optional;

/**
 * A completed request or fault, for the explanation of a failure. Its times are only displayed, in UTC like those of
 * the containers' logs.
 */
record Operation(Instant start, Instant end, String description) {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss.SSS").withZone(ZoneOffset.UTC);

    /** Writes a key, and returns the operation once it is acknowledged. */
    static Operation write(Member through, String key, String value) throws IOException, InterruptedException {
        Instant start = Instant.now();
        return acknowledged(start, through, through.store().put(key, value), key, value);
    }

    /** @param member the member that responded, after any redirect */
    static Operation acknowledged(Instant start, Member through, String member, String key, String value) {
        return endingNow(start, responder(through, member) + " acknowledged PUT /kv/" + key + " " + Http.quoted(value));
    }

    static Operation read(Instant start, Member asked, String key, Store.Read read) {
        return endingNow(
                start, responder(asked, read.member()) + " returned " + describe(read.value()) + " for GET /kv/" + key);
    }

    static Operation endingNow(Instant start, String description) {
        return new Operation(start, Instant.now(), description);
    }

    private static String responder(Member asked, String member) {
        return "member " + member + (asked.name().equals(member) ? "" : " (after a redirect from " + asked + ")");
    }

    static String describe(Optional<String> value) {
        return value.map(Http::quoted).orElse("no value");
    }

    @Override
    public String toString() {
        return TIME.format(start) + " to " + TIME.format(end) + "  " + description;
    }
}
