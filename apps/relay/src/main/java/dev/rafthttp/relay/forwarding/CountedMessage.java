package dev.rafthttp.relay.forwarding;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.traffic.DirectionCounts;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/**
 * A message of a request, which is counted once, when it is known whether it arrived. It is kept with the request. The caller that
 * {@link #take takes} it counts it.
 */
record CountedMessage(DirectionCounts counts, Message message) {
    private static final String ATTRIBUTE = CountedMessage.class.getName();

    MessageType type() {
        return message.getType();
    }

    void keepWith(Request request) {
        request.setAttribute(ATTRIBUTE, this);
    }

    /** The request's message, if it is not accounted for yet. It stays with the request. */
    static @Nullable CountedMessage of(Request request) {
        return (CountedMessage) request.getAttribute(ATTRIBUTE);
    }

    /** The same, and the caller accounts for it. */
    static @Nullable CountedMessage take(Request request) {
        return (CountedMessage) request.removeAttribute(ATTRIBUTE);
    }
}
