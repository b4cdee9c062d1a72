package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.microraft.fixture.MicroRaftMessages;
import dev.rafthttp.raftpb.Message;
import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.message.InstallSnapshotRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ChunkUploadsTest {
    private static final RaftEndpoint TWO = MemberEndpoint.of(2);
    private static final RaftEndpoint THREE = MemberEndpoint.of(3);
    private static final int LARGE = 512 << 10;

    private final RaftModelFactory models = new DefaultRaftModelFactory();
    private final RaftpbMapping mapping = new RaftpbMapping(MicroRaftMessages.GROUP, models, OperationCodec.strings());
    private final List<Message> posts = new ArrayList<>();
    private final List<Upload> uploads = new ArrayList<>();
    private final ChunkUploads chunks = new ChunkUploads(recording());

    private record Upload(Message message, SnapshotSource data, CompletableFuture<Void> outcome) {}

    @Test
    void shouldUploadOnlyLargeChunks() throws IOException {
        send(TWO, request(0, LARGE - 1));
        send(TWO, request(1, LARGE));

        assertThat(posts).hasSize(1);
        assertUploaded(0, TWO, 1);
        assertThat(((InstallSnapshotRequest) mapping.read(uploads.get(0).message)).getSnapshotChunk())
                .isNull();
    }

    @Test
    void shouldUploadSmallChunkWhenItExceedsMessageSizeLimit() throws IOException {
        chunks.send(Envelope.of(mapping.write(TWO, request(0, 2000))), 2000);

        assertThat(posts).isEmpty();
        assertThat(uploads).hasSize(1);
    }

    @Test
    void shouldNotResendChunkWhileUploadIsInFlight() {
        send(TWO, request(0, LARGE));
        send(TWO, request(0, LARGE));
        uploads.get(0).outcome.completeExceptionally(new IOException("simulated failure"));
        assertThat(uploads).hasSize(1);

        send(TWO, request(0, LARGE));

        assertThat(uploads).hasSize(2);
    }

    @Test
    void shouldQueueOnlyLatestChunkWhileUploadIsInFlight() throws IOException {
        for (int chunk = 0; chunk < 10; chunk++) {
            send(TWO, request(chunk, LARGE));
        }
        send(THREE, request(0, LARGE));
        assertThat(uploads).hasSize(2);

        uploads.get(0).outcome.complete(null);
        uploads.get(2).outcome.complete(null);

        assertThat(uploads).hasSize(3);
        assertUploaded(1, THREE, 0);
        assertUploaded(2, TWO, 9);
    }

    private void send(RaftEndpoint to, InstallSnapshotRequest request) {
        assertDoesNotThrow(() -> chunks.send(Envelope.of(mapping.write(to, request)), Long.MAX_VALUE));
    }

    private void assertUploaded(int number, RaftEndpoint to, int chunk) throws IOException {
        Upload upload = uploads.get(number);
        ByteBuffer data = ByteBuffer.allocate((int) upload.data.size());
        while (data.hasRemaining()) {
            assertThat(upload.data.read(data.position(), data)).isPositive();
        }
        assertThat(ChunkUploads.join(upload.message, new ByteArrayInputStream(data.array())))
                .isEqualTo(mapping.write(to, request(chunk, LARGE)));
    }

    private InstallSnapshotRequest request(int chunk, int bytes) {
        RaftGroupMembersView members = models.createRaftGroupMembersViewBuilder()
                .setMembers(List.of(TWO))
                .setVotingMembers(List.of(TWO))
                .build();
        return models.createInstallSnapshotRequestBuilder()
                .setGroupId(MicroRaftMessages.GROUP)
                .setSender(MemberEndpoint.of(1))
                .setTerm(1)
                .setSnapshotTerm(1)
                .setSnapshotIndex(7)
                .setTotalSnapshotChunkCount(10)
                .setSnapshotChunk(models.createSnapshotChunkBuilder()
                        .setTerm(1)
                        .setIndex(7)
                        .setOperation(Integer.toString(chunk).repeat(bytes))
                        .setSnapshotChunkIndex(chunk)
                        .setSnapshotChunkCount(10)
                        .setGroupMembersView(members)
                        .build())
                .setSnapshottedMembers(List.of())
                .setGroupMembersView(members)
                .build();
    }

    private RaftTransport recording() {
        return (RaftTransport) Proxy.newProxyInstance(
                RaftTransport.class.getClassLoader(),
                new Class<?>[] {RaftTransport.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("send")) {
                        posts.add(((Envelope) arguments[0]).message());
                        return null;
                    }
                    Upload upload = new Upload(
                            ((Envelope) arguments[0]).message(),
                            (SnapshotSource) arguments[1],
                            new CompletableFuture<>());
                    uploads.add(upload);
                    return upload.outcome;
                });
    }
}
