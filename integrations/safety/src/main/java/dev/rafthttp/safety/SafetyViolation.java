package dev.rafthttp.safety;

/**
 * Two messages that cannot both be sent by members that follow Raft.
 *
 * @param property what is violated
 * @param group unsigned, or {@link dev.rafthttp.Envelope#NO_GROUP}. In a group, all IDs are those of replicas
 * @param description what happened, as a sentence without a full stop
 * @param first the message that was seen first
 * @param second the message that contradicts it
 */
public record SafetyViolation(
        SafetyProperty property, long group, String description, Observation first, Observation second) {
    @Override
    public String toString() {
        return property.label() + ": " + description + " [" + first + "] [" + second + "]";
    }
}
