package dev.rafthttp.safety;

import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.time.Instant;

/** The retained header fields and timestamp of an observed message. */
record Seen(long timeMillis, MessageType type, long from, long to, long term) {
    static Seen of(Message message, long timeMillis) {
        return new Seen(timeMillis, message.getType(), message.getFrom(), message.getTo(), message.getTerm());
    }

    Observation toObservation(String text) {
        return new Observation(
                Instant.ofEpochMilli(timeMillis), new MemberId(from), new MemberId(to), type, term, text);
    }
}
