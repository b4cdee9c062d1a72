package dev.rafthttp.admin.faults;

import java.util.Locale;

/** What is done to a message. */
enum FaultAction {
    /** The message is lost. Its sender takes it for sent. */
    DROP,
    /** The message is sent later. Others overtake it. */
    DELAY,
    /** The message is sent twice. */
    DUPLICATE,
    /** The message is sent after the next one of its direction. */
    REORDER,
    /** The message is lost, and the stream that would carry it is closed. */
    CUT,
    /** The message waits until the messages before it have had their time. The stream that brings them is backpressured. */
    THROTTLE;

    /** The name in JSON. */
    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
