package dev.rafthttp.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotReceiverTest {
    private static final Message SNAPSHOT = Message.newBuilder()
            .setType(MessageType.MsgSnap)
            .setSnapshot(Snapshot.newBuilder()
                    .setMetadata(SnapshotMetadata.newBuilder().setTerm(6).setIndex(42)))
            .build();

    private final List<String> steps = new ArrayList<>();
    private final RecordingCallback raft = new RecordingCallback().onProcess(message -> steps.add("process"));

    private SnapshotStore store(@Nullable IOException failure) {
        return new SnapshotStore() {
            @Override
            public long save(long term, long index, InputStream snapshotData) throws IOException {
                steps.add("save " + term + " " + index + " " + snapshotData.readAllBytes().length);
                if (failure != null) {
                    throw failure;
                }
                return 0;
            }

            @Override
            public InputStream open(long term, long index) {
                return new InputStream() {
                    @Override
                    public int read() {
                        throw new AssertionError("nothing is to be read again");
                    }

                    @Override
                    public int read(byte[] target, int offset, int length) {
                        return read();
                    }
                };
            }
        };
    }

    private static InputStream snapshotData() {
        return new ByteArrayInputStream(new byte[7]);
    }

    @Test
    void shouldGiveTheMessageToRaftWhenTheSnapshotDataIsStored() throws Exception {
        SnapshotReceiver.storing(store(null), raft).receive(SNAPSHOT, snapshotData());

        assertThat(steps).containsExactly("save 6 42 7", "process");
        assertThat(raft.processed()).containsExactly(SNAPSHOT);
    }

    @Test
    void shouldKeepTheMessageFromRaftWhenTheSnapshotDataIsNotStored() {
        IOException full = new IOException("disk full");

        assertThatThrownBy(() -> SnapshotReceiver.storing(store(full), raft).receive(SNAPSHOT, snapshotData()))
                .isInstanceOf(SnapshotStoreException.class)
                .hasMessage("disk full")
                .hasCause(full);

        assertThat(raft.processed()).isEmpty();
    }

    @Test
    void shouldPassOnWhatRaftThrewWhenItDoesNotTakeTheMessage() {
        raft.onProcess(message -> {
            throw new IllegalStateException("stopped");
        });

        assertThatThrownBy(() -> SnapshotReceiver.storing(store(null), raft).receive(SNAPSHOT, snapshotData()))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("stopped");
    }

    private static Message snapshot(long from, long term) {
        return SNAPSHOT.toBuilder().setFrom(from).setTerm(term).build();
    }

    @Test
    void shouldKeepTheSnapshotDataOfTheLeaderWhenAnotherMemberSendsOneOfTheSameName() throws Exception {
        SnapshotReceiver receiver = SnapshotReceiver.storing(store(null), raft);
        receiver.receive(snapshot(0xa, 7), snapshotData());

        assertThatThrownBy(() -> receiver.receive(snapshot(0xb, 7), snapshotData()))
                .isInstanceOf(SnapshotStoreException.class)
                .hasMessage("member a has sent the snapshot of term 6 and index 42 already");

        assertThat(steps).containsExactly("save 6 42 7", "process");
        receiver.receive(snapshot(0xa, 7), snapshotData());
        assertThat(steps).hasSize(4);
    }

    @Test
    void shouldReplaceTheSnapshotDataWhenTheLeaderOfALaterTermSendsOneOfTheSameName() throws Exception {
        SnapshotReceiver receiver = SnapshotReceiver.storing(store(null), raft);
        receiver.receive(snapshot(0xa, 7), snapshotData());

        receiver.receive(snapshot(0xb, 8), snapshotData());

        assertThat(steps).containsExactly("save 6 42 7", "process", "save 6 42 7", "process");
        assertThatThrownBy(() -> receiver.receive(snapshot(0xa, 7), snapshotData()))
                .isInstanceOf(SnapshotStoreException.class);
    }

    @Test
    void shouldTakeTheSnapshotDataOfAnotherMemberWhenRaftDidNotTakeTheFirst() throws Exception {
        SnapshotReceiver receiver = SnapshotReceiver.storing(store(null), raft);
        raft.onProcess(message -> {
            throw new IllegalStateException("stopped");
        });
        assertThatThrownBy(() -> receiver.receive(snapshot(0xa, 7), snapshotData()))
                .isInstanceOf(IllegalStateException.class);
        raft.onProcess(message -> {});

        receiver.receive(snapshot(0xb, 7), snapshotData());

        assertThat(raft.processed()).containsExactly(snapshot(0xb, 7));
    }

    @Test
    void shouldSayThatNothingIsStoredWhenThereIsNoStore() {
        assertThatThrownBy(() -> SnapshotReceiver.NONE.receive(SNAPSHOT, snapshotData()))
                .isInstanceOf(SnapshotStoreException.class)
                .hasMessage("snapshots are not stored here");
    }

    private static InputStream data(int content) {
        return new ByteArrayInputStream(new byte[] {(byte) content});
    }

    /** Data that does something else when it is first read. */
    private static InputStream dataAfter(Callable<?> meanwhile, int content) {
        return new SequenceInputStream(
                new FilterInputStream(InputStream.nullInputStream()) {
                    @Override
                    public int read(byte[] target, int offset, int length) throws IOException {
                        try {
                            meanwhile.call();
                        } catch (Exception e) {
                            throw new IOException(e);
                        }
                        return -1;
                    }
                },
                data(content));
    }

    @Test
    void shouldTakeTheFirstSendersDataAgainWhenALaterLeadersHasFailed(@TempDir Path folder) throws Exception {
        FileSnapshotStore store = new FileSnapshotStore(folder);
        SnapshotReceiver receiver = SnapshotReceiver.storing(store, raft);
        receiver.receive(snapshot(0xa, 7), data(1));
        Callable<?> cut = () -> {
            throw new EOFException("cut");
        };
        assertThatThrownBy(() -> receiver.receive(snapshot(0xb, 8), dataAfter(cut, 2)))
                .hasRootCauseMessage("cut");

        receiver.receive(snapshot(0xa, 7), data(3));

        assertThat(store.path(6, 42)).hasBinaryContent(new byte[] {3});
    }

    @Test
    void shouldTakeAnybodysDataWhenTheEarlierHasBeenDeleted(@TempDir Path folder) throws Exception {
        FileSnapshotStore store = new FileSnapshotStore(folder);
        SnapshotReceiver receiver = SnapshotReceiver.storing(store, raft);
        receiver.receive(snapshot(0xa, 7), data(1));
        store.delete(6, 42);

        receiver.receive(snapshot(0xb, 6), data(2));

        assertThat(store.path(6, 42)).hasBinaryContent(new byte[] {2});
    }

    @Test
    void shouldFailTheEarlierDataWhenALaterLeadersOvertakesIt(@TempDir Path folder) throws Exception {
        FileSnapshotStore store = new FileSnapshotStore(folder);
        SnapshotReceiver receiver = SnapshotReceiver.storing(store, raft);
        InputStream overtaken = dataAfter(() -> receiver.receive(snapshot(0xb, 8), data(2)), 1);

        assertThatThrownBy(() -> receiver.receive(snapshot(0xa, 7), overtaken))
                .isInstanceOf(SnapshotStoreException.class)
                .hasMessageStartingWith("member b has sent the snapshot");

        assertThat(store.path(6, 42)).hasBinaryContent(new byte[] {2});
        assertThat(raft.processed()).containsExactly(snapshot(0xb, 8));
    }

    @Test
    void shouldRefuseAnotherMembersDataWhenTheLeadersIsStillArriving(@TempDir Path folder) throws Exception {
        FileSnapshotStore store = new FileSnapshotStore(folder);
        SnapshotReceiver receiver = SnapshotReceiver.storing(store, raft);
        Callable<?> other = () -> assertThatThrownBy(() -> receiver.receive(snapshot(0xb, 7), data(2)))
                .hasMessageStartingWith("member a has sent the snapshot");

        receiver.receive(snapshot(0xa, 7), dataAfter(other, 1));

        assertThat(store.path(6, 42)).hasBinaryContent(new byte[] {1});
    }
}
