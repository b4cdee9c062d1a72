package dev.rafthttp.nemesis;

import dev.rafthttp.Direction;
import dev.rafthttp.Lane;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * An outbound message whose path ends in a test.
 *
 * @param sent receives the message each time that it is passed on
 * @param events receives {@code cut}, or the reason for a drop
 */
public record TestChain(RoutedMessage message, Consumer<Message> sent, Consumer<String> events)
        implements Interceptor.Chain {

    @Override
    public Direction direction() {
        return Direction.OUTBOUND;
    }

    @Override
    public Lane lane() {
        return message.lane();
    }

    @Override
    public CompletionStage<Void> proceed() {
        sent.accept(message.message());
        return RaftCallback.ACCEPTED;
    }

    @Override
    public Supplier<CompletionStage<Void>> defer() {
        return this::proceed;
    }

    @Override
    public void dropped(String reason) {
        events.accept(reason);
    }

    @Override
    public void cutStream(Throwable cause) {
        events.accept("cut");
    }
}
