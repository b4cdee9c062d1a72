package dev.rafthttp.browser;

import io.microraft.statemachine.StateMachine;
import java.util.List;
import java.util.function.Consumer;

/** A state machine that returns each operation, and stores nothing. */
final class Stateless implements StateMachine {
    @Override
    public Object runOperation(long index, Object operation) {
        return operation;
    }

    @Override
    public void takeSnapshot(long index, Consumer<Object> chunks) {
        chunks.accept("");
    }

    @Override
    public void installSnapshot(long index, List<Object> chunks) {}

    @Override
    public Object getNewTermOperation() {
        return "";
    }
}
