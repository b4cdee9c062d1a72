package dev.rafthttp.interop;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonSyntaxException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Parses etcd's log and classifies suspicious lines. */
final class LogScan {
    /**
     * One line of etcd's log.
     *
     * @param caller the source file and line number of the log statement
     * @param text the raw JSON line
     */
    record Line(String member, Instant at, String level, String caller, String message, String text) {
        /** Returns whether the line indicates a network failure, data corruption or a bug. */
        boolean isSuspicious() {
            return !isNoise()
                    && (WARNING_LEVELS.contains(level)
                            || FAILURE_KEYWORDS.matcher(message).find());
        }

        private boolean isNoise() {
            return RAFT_LOGGER.matcher(text).find() && level.equals("info")
                    || NOISE.matcher(message).find()
                    || IDENTITY_CHECK.matcher(text).find();
        }

        @Override
        public String toString() {
            return member + ": " + text;
        }
    }

    private static final Set<String> WARNING_LEVELS = Set.of("warn", "error", "dpanic", "panic", "fatal");

    private static final Pattern FAILURE_KEYWORDS = Pattern.compile(
            "failed|lost|mismatch|panic|dropped|ignored|rejected|rejecting|inactive|unhealthy|unexpected|not compatible"
                    + "|incompatib|timed out",
            Pattern.CASE_INSENSITIVE);

    /** Harmless warnings, mostly caused by a slow disk or a busy machine. */
    private static final Pattern NOISE = Pattern.compile("(took|taking) too long|overloaded likely from slow disk"
            + "|^slow fdatasync"
            + "|^established TCP streaming connection"
            // etcd logs these warnings only every 30 s, so they may have been caused by an earlier scenario.
            + "|^prober detected unhealthy status|^prober found high clock drift"
            + "|timed out waiting for read index response|ignored out-of-date read index response"
            + "|^timed out sending read state|^cannot fetch hash from slow remote peer"
            // Logged by Raft when a member is starved of CPU for a second.
            + "|A tick missed to fire|stepped down to follower since quorum is not active"
            + "|cannot campaign at term [0-9]+ since there are still pending configuration changes"
            // Logged for leases and watches when the leader changes or a client disconnects.
            + "|current member isn't a leader|^failed to (send|receive) .* gRPC stream"
            + "|simple token is not cryptographically signed"
            // Since 3.6, etcd warns about client requests that take more than 300 ms and about serving gRPC and HTTP on
            // the same port.
            + "|^request stats$|^Running http and grpc server on single port");

    /**
     * Matches the warnings that the relay's identity check causes. The check sends a stream request to a member and
     * specifies that member's own ID as the sender. If a restarted member does not list itself yet, the check uses the
     * other members' IDs instead, and etcd rejects the request because its recipient is 0.
     */
    private static final Pattern IDENTITY_CHECK = Pattern.compile(
            "failed to find remote peer in cluster.*\"local-member-id\":\"(\\w+)\".*\"remote-peer-id-from\":\"\\1\""
                    + "|ignored streaming request; ID mismatch.*\"remote-peer-id-header\":\"0\"");

    /**
     * Matches lines logged by the Raft library. They are identified by their source file up to etcd 3.5, and by their
     * logger name in later versions.
     */
    private static final Pattern RAFT_LOGGER = Pattern.compile("\"caller\":\"raft/|\"logger\":\"raft\"");

    private LogScan() {}

    /** Returns the lines that a member logged at or after {@code since}. Skips a partially written last line. */
    static List<Line> lines(String member, Path log, Instant since) {
        List<Line> lines = new ArrayList<>();
        try {
            for (String text : Files.readAllLines(log)) {
                if (text.startsWith("{") && text.endsWith("}")) {
                    Line line = parse(member, text);
                    if (!line.at().isBefore(since)) {
                        lines.add(line);
                    }
                } else if (text.startsWith("panic:") || text.startsWith("goroutine ")) {
                    lines.add(new Line(member, Instant.MAX, "panic", "", text, text));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read log file " + log + " of member " + member, e);
        }
        return lines;
    }

    private static Line parse(String member, String text) {
        try {
            JsonObject json = JsonParser.parseString(text).getAsJsonObject();
            return new Line(
                    member,
                    Instant.parse(json.get("ts").getAsString()),
                    json.get("level").getAsString().toLowerCase(Locale.ROOT),
                    json.get("caller").getAsString(),
                    json.get("msg").getAsString(),
                    text);
        } catch (JsonSyntaxException e) {
            throw new IllegalStateException("malformed etcd log line: " + text, e);
        }
    }
}
