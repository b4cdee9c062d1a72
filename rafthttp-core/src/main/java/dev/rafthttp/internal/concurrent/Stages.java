package dev.rafthttp.internal.concurrent;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Utility methods for the completion stages that signal backpressure. */
public final class Stages {
    private Stages() {}

    /** Returns whether a stage has completed normally. Does not allocate for a plain {@link CompletableFuture}. */
    public static boolean isDone(CompletionStage<Void> stage) {
        CompletableFuture<Void> future = stage instanceof CompletableFuture ? stage.toCompletableFuture() : copy(stage);
        return future.isDone() && !future.isCompletedExceptionally();
    }

    /** Completes a future, exceptionally unless {@code failure} is null. */
    public static void complete(CompletableFuture<Void> future, @Nullable Throwable failure) {
        if (failure == null) {
            future.complete(null);
        } else {
            future.completeExceptionally(failure);
        }
    }

    /** Copies a stage, because not all implementations support {@link CompletionStage#toCompletableFuture}. */
    private static CompletableFuture<Void> copy(CompletionStage<Void> stage) {
        CompletableFuture<Void> copy = new CompletableFuture<>();
        stage.thenAccept(copy::complete);
        return copy;
    }
}
