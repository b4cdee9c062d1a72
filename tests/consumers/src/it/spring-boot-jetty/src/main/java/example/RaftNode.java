package example;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.springframework.stereotype.Component;

/** Stands in for the application's Raft node. */
@Component
class RaftNode implements RaftCallback, AutoCloseable {
    final CompletableFuture<Envelope> received = new CompletableFuture<>();
    private final ExecutorService thread = Executors.newSingleThreadExecutor();

    Executor thread() {
        return thread;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        received.complete(envelope);
        return ACCEPTED;
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
