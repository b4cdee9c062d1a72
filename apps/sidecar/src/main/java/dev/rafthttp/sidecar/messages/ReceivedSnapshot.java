package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import java.nio.channels.FileChannel;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/**
 * A MsgSnap awaiting delivery to the node. The sender's request stays open until the message has been written, and
 * fails if the node detaches first. Thread-safe.
 */
public final class ReceivedSnapshot {
    private final Envelope envelope;
    private final OptionalLong separateDataBytes;
    private final @Nullable FileChannel inlineData;
    private final CompletableFuture<Void> delivery = new CompletableFuture<>();

    private ReceivedSnapshot(Envelope envelope, OptionalLong separateDataBytes, @Nullable FileChannel inlineData) {
        this.envelope = envelope;
        this.separateDataBytes = separateDataBytes;
        this.inlineData = inlineData;
    }

    /** Returns a snapshot that is entirely in memory. */
    public static ReceivedSnapshot of(Envelope envelope) {
        return new ReceivedSnapshot(envelope, OptionalLong.empty(), null);
    }

    /** Returns a snapshot whose data is stored in the snapshot directory for the node to fetch. */
    public static ReceivedSnapshot withSeparateData(Envelope envelope, long bytes) {
        return new ReceivedSnapshot(envelope, OptionalLong.of(bytes), null);
    }

    /**
     * Returns a snapshot whose {@code snapshot.data} is in a file. The file is closed when delivery succeeds or fails.
     */
    public static ReceivedSnapshot withInlineData(Envelope envelope, FileChannel data) {
        return new ReceivedSnapshot(envelope, OptionalLong.empty(), data);
    }

    public Envelope envelope() {
        return envelope;
    }

    OptionalLong separateDataBytes() {
        return separateDataBytes;
    }

    @Nullable FileChannel inlineData() {
        return inlineData;
    }

    /** Returns a stage that completes when the message has been written to the node. */
    public CompletionStage<Void> delivery() {
        return delivery;
    }

    void succeed() {
        IO.close(inlineData);
        delivery.complete(null);
    }

    public void fail(Throwable cause) {
        IO.close(inlineData);
        delivery.completeExceptionally(cause);
    }
}
