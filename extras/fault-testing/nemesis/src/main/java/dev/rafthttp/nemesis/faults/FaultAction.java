package dev.rafthttp.nemesis.faults;

import java.util.Locale;

/** The fault to inject into a matching message. */
public enum FaultAction {
    /** Drops the message without notifying the sender. */
    DROP,
    /** Delays the message, allowing later messages to overtake it. */
    DELAY,
    /** Sends the message twice. */
    DUPLICATE,
    /** Sends the message after the next message between the same sender and receiver. */
    REORDER,
    /** Drops the message and closes the stream that would have carried it. */
    CUT,
    /** Limits the bandwidth by applying backpressure to the inbound stream. */
    THROTTLE;

    /** Returns the name used in JSON. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
