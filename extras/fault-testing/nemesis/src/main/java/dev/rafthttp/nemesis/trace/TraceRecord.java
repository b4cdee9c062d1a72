package dev.rafthttp.nemesis.trace;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.safety.HistoryChecker;
import dev.rafthttp.safety.HistoryChecker.Start;
import dev.rafthttp.safety.SafetyChecker;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/**
 * A line of a trace. The tap records only sent messages. The nemesis adds what it did to them, and in a test cluster
 * the rest of the members' history.
 */
public sealed interface TraceRecord {
    /** Returns the line, without a line break. */
    String toJson();

    /** A part of the members' history. */
    sealed interface Event extends TraceRecord {
        void passTo(SafetyChecker messages, HistoryChecker history);
    }

    /**
     * The members' names, and the report of the run that wrote the trace.
     *
     * @param events the number of events in the whole history, or empty if only sent messages were recorded
     */
    record Header(Map<MemberId, String> names, String report, OptionalLong events) implements TraceRecord {
        public Header(Map<MemberId, String> names, String report) {
            this(names, report, OptionalLong.empty());
        }

        @Override
        public String toJson() {
            JsonObject byId = new JsonObject();
            new TreeMap<>(names).forEach((id, name) -> byId.addProperty(id.toString(), name));
            String count = events.isPresent() ? ",\"events\":" + events.getAsLong() : "";
            return "{\"names\":" + byId + count + ",\"report\":" + new JsonPrimitive(report) + "}";
        }
    }

    /** A message, with the action of the fault rule that was applied to it, if any. */
    record Sent(long epochMillis, RoutedMessage routed, Optional<String> fault) implements Event {
        @Override
        public void passTo(SafetyChecker messages, HistoryChecker history) {
            if (routed.from() == 0
                    || routed.to() == 0
                    || history.sent(new MemberId(routed.from()), routed.toEnvelope(), epochMillis)) {
                messages.saw(routed.group(), routed.message(), epochMillis);
            }
        }

        @Override
        public String toJson() {
            String action = fault.map(label -> "\"fault\":" + new JsonPrimitive(label) + ",")
                    .orElse("");
            return timed(epochMillis, action + MessageJson.fields(routed));
        }
    }

    /** A message that is passed to its recipient's node. */
    record Delivered(long epochMillis, RoutedMessage routed) implements Event {
        @Override
        public void passTo(SafetyChecker messages, HistoryChecker history) {
            if (routed.from() != 0 && routed.to() != 0) {
                history.delivered(new MemberId(routed.from()), routed.toEnvelope(), epochMillis);
            }
        }

        @Override
        public String toJson() {
            return timed(epochMillis, "\"delivered\":{" + MessageJson.fields(routed) + "}");
        }
    }

    /** A node has opened a session. */
    record Connected(long epochMillis, MemberId member, Start start) implements Event {
        @Override
        public void passTo(SafetyChecker messages, HistoryChecker history) {
            history.connected(member, start);
            messages.restarted(member);
        }

        @Override
        public String toJson() {
            return about(member, epochMillis, "\"start\":\"" + start.name().toLowerCase(Locale.ROOT) + "\"");
        }
    }

    /** A node has stated the membership. */
    record Membership(long epochMillis, MemberId member, Set<MemberId> voters, Set<MemberId> learners)
            implements Event {
        @Override
        public void passTo(SafetyChecker messages, HistoryChecker history) {
            history.statedMembership(member, voters, learners);
        }

        @Override
        public String toJson() {
            return about(
                    member,
                    epochMillis,
                    "\"voters\":" + ids(voters) + (learners.isEmpty() ? "" : ",\"learners\":" + ids(learners)));
        }

        private static JsonArray ids(Set<MemberId> members) {
            JsonArray ids = new JsonArray();
            members.stream().sorted().map(MemberId::toString).forEach(ids::add);
            return ids;
        }
    }

    /** The test has reported that a node applied the entry with an unsigned index. */
    record Applied(long epochMillis, MemberId member, long index, String digest) implements Event {
        public Applied {
            HistoryChecker.validDigest(digest);
        }

        @Override
        public void passTo(SafetyChecker messages, HistoryChecker history) {
            history.applied(member, index, digest, epochMillis);
        }

        @Override
        public String toJson() {
            return about(
                    member,
                    epochMillis,
                    "\"applied\":\"" + Long.toUnsignedString(index) + "\",\"digest\":" + new JsonPrimitive(digest));
        }
    }

    /** The nemesis passes a message that was sent earlier to its recipient. Its delivery is recorded separately. */
    record Repeated(long epochMillis, RoutedMessage routed) implements TraceRecord {
        @Override
        public String toJson() {
            return timed(epochMillis, "\"repeated\":{" + MessageJson.fields(routed) + "}");
        }
    }

    /** The end of the current step, and the beginning of the described one, if any. */
    record StepChange(long epochMillis, Optional<String> step) implements TraceRecord {
        @Override
        public String toJson() {
            return timed(
                    epochMillis,
                    "\"step\":"
                            + step.map(text -> new JsonPrimitive(text).toString())
                                    .orElse("null"));
        }
    }

    private static String about(MemberId member, long epochMillis, String fields) {
        return timed(epochMillis, "\"member\":\"" + member + "\"," + fields);
    }

    private static String timed(long epochMillis, String fields) {
        return "{\"time\":\"" + Instant.ofEpochMilli(epochMillis) + "\"," + fields + "}";
    }
}
