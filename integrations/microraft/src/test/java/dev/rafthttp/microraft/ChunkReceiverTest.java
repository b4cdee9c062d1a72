package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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
        try (ChunkReceiver receiver = new ChunkReceiver(directory)) {
            receiver.limitMemory(3000);
            receiver.receive(SNAPSHOT, chunk, whole -> loaded);

            CompletionStage<Void> second = receiver.receive(SNAPSHOT, chunk, whole -> RaftCallback.ACCEPTED);

            assertThat(second).isNotDone();
            loaded.complete(null);
            assertThat(second).succeedsWithin(Duration.ofMinutes(1));
        }
    }

    @Test
    void shouldReadChunkAloneWhenItExceedsMaxMemoryBytesOfTransport() throws IOException {
        Path chunk = Files.write(directory.resolve("chunk"), new byte[2 << 20]);
        MemberEndpoint local = MemberEndpoint.of(1, FreeUrls.next().toString());
        LinkOptions options = new LinkOptions(new ClusterId(1), local, List.of(local));
        options.transport(transport -> transport.maxMemoryBytes(1 << 20));
        LinkOptions.Owner owner = new LinkOptions.Owner(envelope -> RaftCallback.ACCEPTED, () -> {}, failure -> {});
        CompletableFuture<Void> loaded = new CompletableFuture<>();
        try (TransportLink link = (TransportLink) options.build(owner)) {
            link.uploads().receive(SNAPSHOT, chunk, whole -> loaded);

            CompletionStage<Void> second = link.uploads().receive(SNAPSHOT, chunk, whole -> RaftCallback.ACCEPTED);

            assertThat(second).isNotDone();
            loaded.complete(null);
            assertThat(second).succeedsWithin(Duration.ofMinutes(1));
        }
    }

    @Test
    void shouldReleaseMemoryWhenChunkIsCorrupt() throws IOException {
        Path truncated = Files.write(directory.resolve("truncated"), new byte[3]);
        Path chunk = Files.write(directory.resolve("chunk"), new byte[1000]);
        try (ChunkReceiver receiver = new ChunkReceiver(directory)) {
            receiver.limitMemory(1);
            assertThatIOException()
                    .isThrownBy(() -> receiver.receive(SNAPSHOT, truncated, whole -> RaftCallback.ACCEPTED));

            assertThat(receiver.receive(SNAPSHOT, chunk, whole -> RaftCallback.ACCEPTED))
                    .isCompleted();
        }
    }
}
