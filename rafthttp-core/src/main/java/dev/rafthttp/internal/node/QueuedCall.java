package dev.rafthttp.internal.node;

import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.raftpb.Message;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;

/** A post or snapshot that waits for the node's executor. Its sender waits for the result. */
record QueuedCall(Message message, Callable<CompletionStage<Void>> method, CompletableFuture<Void> result)
        implements CallbackScheduler.Source {
    @Override
    public void deliver(BooleanSupplier onDelivered) {
        try {
            method.call().whenComplete((done, failure) -> Stages.complete(result, failure));
        } catch (Throwable e) {
            result.completeExceptionally(e);
        }
        boolean unused = onDelivered.getAsBoolean();
    }

    @Override
    public void cancel() {
        result.completeExceptionally(
                new RejectedExecutionException(LogText.type(message) + " was dropped: the transport is closed"));
    }
}
