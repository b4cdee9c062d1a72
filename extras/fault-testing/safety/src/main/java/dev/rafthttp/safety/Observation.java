package dev.rafthttp.safety;

import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.MessageType;
import java.time.Instant;

/**
 * A message that serves as evidence of a violation. A node's report of what it has applied is represented as in etcd,
 * by a MsgStorageApplyResp to itself, with term 0.
 *
 * <p>Only rafthttp creates this record. Its constructor is not API, because a release may add components.
 *
 * @param time when the message was observed
 * @param term the message's term
 * @param says what the message reveals about its sender, such as "entry 7 has term 3"
 */
public record Observation(Instant time, MemberId from, MemberId to, MessageType type, long term, String says) {
    @Override
    public String toString() {
        if (type == MessageType.MsgStorageApplyResp) {
            return "report from " + from + " at " + time + ": " + says;
        }
        return type + " (term " + term + ") from " + from + " to " + to + " at " + time + ": " + says;
    }
}
