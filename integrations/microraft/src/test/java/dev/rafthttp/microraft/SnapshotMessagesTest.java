package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.microraft.fixture.RestoredStates;
import dev.rafthttp.microraft.internal.node.NodeMessage;
import dev.rafthttp.microraft.internal.node.Payload;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Stubs;
import io.microraft.model.impl.DefaultRaftModelFactory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SnapshotMessagesTest {
    private static final MemberEndpoint TWO = MemberEndpoint.of(2);

    private final ReplicaMessages messages = new ReplicaMessages("group");
    private final List<Object[]> calls = new ArrayList<>();
    private final RaftTransport transport = Stubs.of(RaftTransport.class, (method, arguments) -> {
        calls.add(arguments);
        return new CompletableFuture<>();
    });

    private static List<ByteString> chunks(int count, int bytes) {
        return IntStream.range(0, count)
                .mapToObj(number ->
                        ByteString.copyFromUtf8(Integer.toString(number % 10).repeat(bytes)))
                .toList();
    }

    private Message write(List<ByteString> chunks, boolean isRun) throws IOException {
        return messages.write(
                TWO,
                new NodeMessage.Snapshot(
                        new DefaultRaftModelFactory()
                                .createInstallSnapshotRequestBuilder()
                                .setGroupId("group")
                                .setSender(MemberEndpoint.of(1))
                                .setTerm(1)
                                .setSnapshotTerm(1)
                                .setSnapshotIndex(7)
                                .setTotalSnapshotChunkCount(10_000)
                                .setSnapshottedMembers(List.of())
                                .setGroupMembersView(
                                        RestoredStates.of(TWO, List.of(TWO), 0).getInitialGroupMembers())
                                .build(),
                        3,
                        chunks.stream().map(Payload::new).toList(),
                        isRun));
    }

    @ParameterizedTest
    @CsvSource({
        "3, 0, true, 1000000, false",
        "1, 0, false, 1000000, false",
        "500, 1000, true, 1000000, false",
        "5000, 200, true, 9000000, true",
        "2, 1000, true, 2000, true",
        "1, 524287, false, 1000000, false",
        "1, 524288, false, 1000000, true"
    })
    void shouldUploadOnlyWhatIsLargeAndRestoreEveryChunk(
            int count, int bytes, boolean isRun, long limit, boolean isUploaded) throws IOException {
        CompletableFuture<?> sent = SnapshotMessages.send(
                        transport, Envelope.of(write(chunks(count, bytes), isRun)), limit)
                .toCompletableFuture();

        assertThat(sent.isDone()).isEqualTo(!isUploaded);
        Message arrived = ((Envelope) calls.get(0)[0]).message();
        if (isUploaded) {
            assertThat(((NodeMessage.Snapshot) messages.read(arrived)).chunks())
                    .as("without the data")
                    .isEmpty();
            SnapshotSource source = (SnapshotSource) calls.get(0)[1];
            ByteBuffer data = ByteBuffer.allocate((int) source.size());
            source.read(0, data);
            arrived = SnapshotMessages.join(arrived, new ByteArrayInputStream(data.array()), source.size());
        }
        NodeMessage.Snapshot snapshot = (NodeMessage.Snapshot) messages.read(arrived);
        assertThat(snapshot.firstChunk()).isEqualTo(3);
        assertThat(snapshot.chunks().stream().map(Payload::bytes).toList()).isEqualTo(chunks(count, bytes));
    }

    @Test
    void shouldRejectRunThatIsTruncatedOrPassesLastChunk() throws IOException {
        Message.Builder truncated = write(chunks(2, 10), true).toBuilder();
        truncated.getSnapshotBuilder().setData(truncated.getSnapshot().getData().substring(0, 20));
        Message tooLong = write(chunks(9998, 1), true);

        assertThatIOException()
                .isThrownBy(() -> messages.read(truncated.build()))
                .withMessageContaining("exceeds its run");
        assertThatIOException().isThrownBy(() -> messages.read(tooLong)).withMessageContaining("10000 chunks");
    }
}
