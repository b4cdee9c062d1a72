package dev.rafthttp.safety;

/**
 * A violation of a safety property, with the two messages that show it.
 *
 * <p>Only rafthttp creates this record. Its constructor is not API, because a release may add components.
 *
 * @param property the violated property
 * @param group the unsigned group ID, or {@link dev.rafthttp.Envelope#NO_GROUP}; within a group, IDs identify replicas
 * @param description a one-sentence description without a trailing period
 * @param first the message that was observed first
 * @param second the message that contradicts it
 */
public record SafetyViolation(
        SafetyProperty property, long group, String description, Observation first, Observation second) {
    @Override
    public String toString() {
        return property.label() + ": " + description + " [" + first + "] [" + second + "]";
    }
}
