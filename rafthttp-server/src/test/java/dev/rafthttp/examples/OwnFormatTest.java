package dev.rafthttp.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The example in docs/guides/message-formats.md for a library with its own message format. */
class OwnFormatTest {
    private static final MemberId A = new MemberId(1);
    private static final MemberId B = new MemberId(2);

    private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
    private JettyRaftTransport sender;
    private JettyRaftTransport receiver;

    static Message wrap(MemberId from, MemberId to, byte[] payload, boolean hasEntries) {
        ByteString data = UnsafeByteOperations.unsafeWrap(payload);
        Message.Builder message = Message.newBuilder().setFrom(from.value()).setTo(to.value());
        if (hasEntries) {
            message.setType(MessageType.MsgApp).addEntries(Entry.newBuilder().setData(data));
        } else {
            message.setType(MessageType.MsgHeartbeat).setContext(data);
        }
        return message.build();
    }

    static ByteString unwrap(Message message) {
        return message.getEntriesCount() > 0 ? message.getEntries(0).getData() : message.getContext();
    }

    @BeforeEach
    void connect(@TempDir Path directory) {
        FileSnapshotStore store = new FileSnapshotStore(directory);
        sender = member(A).build(envelope -> RaftCallback.ACCEPTED);
        receiver = member(B).snapshotReceiver(store).build(new RaftCallback() {
            @Override
            public CompletionStage<Void> process(Envelope envelope) {
                received.add(
                        envelope.peer() + " sent " + unwrap(envelope.message()).toStringUtf8());
                return ACCEPTED;
            }

            @Override
            public CompletionStage<Void> processSnapshot(Envelope snapshot) throws IOException {
                received.add(
                        unwrap(snapshot.message()).toStringUtf8() + " with " + Files.readString(store.path(snapshot)));
                return ACCEPTED;
            }
        });
        sender.start();
        receiver.start();
        Map<MemberId, List<URI>> members = Map.of(A, sender.urls(), B, receiver.urls());
        receiver.setPeers(members);
        sender.setPeers(members);
        // Wait for the streams to attach, because the pipeline does not preserve message order.
        await().until(() -> sender.status().peers().get(0).lanes().entrySet().stream()
                .allMatch(lane ->
                        lane.getKey() == Lane.PIPELINE || lane.getValue().attached()));
    }

    private static JettyRaftTransport.Builder member(MemberId id) {
        return JettyRaftTransport.builder(id, new ClusterId(1))
                .unreachableTimeout(Timeouts.LONG)
                .listen("127.0.0.1", 0);
    }

    @AfterEach
    void close() {
        sender.close();
        receiver.close();
    }

    @Test
    void shouldDeliverWrappedPayloadsInOrderOnEachLane() throws InterruptedException {
        for (boolean hasEntries : List.of(true, false)) {
            List<String> payloads = List.of("first", "first", "", "last");
            sender.send(payloads.stream()
                    .map(text -> wrap(A, B, text.getBytes(UTF_8), hasEntries))
                    .toList());

            for (String payload : payloads) {
                assertThat(received.poll(30, SECONDS)).isEqualTo("1 sent " + payload);
            }
        }
    }

    @Test
    void shouldUseSnapshotCallbackOnlyForStreamedSnapshots(@TempDir Path directory) throws Exception {
        Message snapshot = wrap(A, B, "install".getBytes(UTF_8), false).toBuilder()
                .setType(MessageType.MsgSnap)
                .setSnapshot(Snapshot.newBuilder()
                        .setMetadata(SnapshotMetadata.newBuilder().setTerm(3).setIndex(70)))
                .build();

        sender.sendSnapshot(
                Envelope.of(snapshot), SnapshotSource.of(Files.writeString(directory.resolve("db"), "state")));
        assertThat(received.poll(30, SECONDS)).isEqualTo("install with state");

        sender.send(snapshot);
        assertThat(received.poll(30, SECONDS)).isEqualTo("1 sent install");
    }
}
