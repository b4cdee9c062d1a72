package dev.rafthttp.admin.extension;

import dev.rafthttp.Direction;
import dev.rafthttp.Lane;
import dev.rafthttp.admin.json.RoutedMessage;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Observes the valid messages that members send and receive, and decides what becomes of them. Modeled on OkHttp's
 * interceptor. A relay has only outbound messages, because it forwards each on behalf of its sender.
 *
 * <p>Called on the threads that carry the messages, in each stream's order. Must be thread-safe, and must not block.
 */
public interface Interceptor {

    /**
     * Handles a message. The message is lost unless it is passed on through the chain.
     *
     * @return a stage that completes when the message's stream may deliver the next one
     */
    CompletionStage<Void> intercept(Chain chain);

    /** Handles a snapshot, whose data cannot be delayed or repeated. Returns empty to pass it on. */
    default Optional<Rejection> interceptSnapshot(RoutedMessage snapshot, Direction direction) {
        return Optional.empty();
    }

    /** The rest of one message's path. Valid only during {@link #intercept}. */
    interface Chain {

        RoutedMessage message();

        Direction direction();

        /** Returns the lane that carries the message. */
        Lane lane();

        /** Passes the message on, as if there were no interceptor. Call at most once. */
        CompletionStage<Void> proceed();

        /**
         * Returns an action that passes on a copy of the message each time that it runs, on any thread and at any later
         * time. If the message would have been discarded with its queue by then, so is the copy.
         */
        Supplier<CompletionStage<Void>> defer();

        /** Counts the message as dropped, where the process counts drops by reason. */
        void dropped(String reason);

        /** Closes the stream that carries the message. */
        void cutStream(Throwable cause);
    }

    /**
     * Why a snapshot is dropped.
     *
     * @param reason the label under which it is counted
     * @param description the error for its sender
     */
    record Rejection(String reason, String description) {}
}
