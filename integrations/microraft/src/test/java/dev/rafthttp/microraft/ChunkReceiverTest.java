package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChunkReceiverTest {
    private static final Envelope SNAPSHOT = new Envelope(new MemberId(2), 7, Message.getDefaultInstance());

    @TempDir
    private Path directory;

    @Test
    void shouldLeaveChunkInItsFileUntilRaftHasAcceptedEarlierOne() throws IOException {
        Path chunk = Files.write(directory.resolve("chunk"), new byte[1000]);
        CompletableFuture<Void> loaded = new CompletableFuture<>();
        try (ChunkReceiver receiver = new ChunkReceiver(directory, 3000)) {
            receiver.receive(SNAPSHOT, chunk, whole -> loaded);

            CompletionStage<Void> second = receiver.receive(SNAPSHOT, chunk, whole -> RaftCallback.ACCEPTED);

            assertThat(second).isNotDone();
            loaded.complete(null);
            assertThat(second).succeedsWithin(Duration.ofMinutes(1));
        }
    }

    @Test
    void shouldReleaseMemoryWhenChunkIsCorrupt() throws IOException {
        Path truncated = Files.write(directory.resolve("truncated"), new byte[3]);
        Path chunk = Files.write(directory.resolve("chunk"), new byte[1000]);
        try (ChunkReceiver receiver = new ChunkReceiver(directory, 1)) {
            assertThatIOException()
                    .isThrownBy(() -> receiver.receive(SNAPSHOT, truncated, whole -> RaftCallback.ACCEPTED));

            assertThat(receiver.receive(SNAPSHOT, chunk, whole -> RaftCallback.ACCEPTED))
                    .isCompleted();
        }
    }
}
