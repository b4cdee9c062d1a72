package dev.rafthttp.sidecar.snapshots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.store.FileSnapshotStore;
import dev.rafthttp.store.SnapshotStoreException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How long the file of a database is kept. */
class ReceivedSnapshotsTest {
    private static final long TERM = 7;
    private static final long INDEX = 1_200;
    private static final Message SNAPSHOT = Message.newBuilder()
            .setType(MessageType.MsgSnap)
            .setSnapshot(Snapshot.newBuilder()
                    .setMetadata(SnapshotMetadata.newBuilder().setTerm(TERM).setIndex(INDEX)))
            .build();

    @TempDir
    private Path folder;

    private ReceivedSnapshots databases(RaftCallback raft) throws IOException {
        return new ReceivedSnapshots(new FileSnapshotStore(folder), raft);
    }

    private static InputStream database() {
        return new ByteArrayInputStream(new byte[100]);
    }

    private static void assertGoneWithOneDelete(ReceivedSnapshots databases) throws IOException {
        assertThat(databases.path(TERM, INDEX)).exists();
        assertThat(databases.delete(TERM, INDEX)).isTrue();
        assertThat(databases.path(TERM, INDEX)).doesNotExist();
        assertThat(databases.delete(TERM, INDEX)).isFalse();
    }

    @Test
    void shouldKeepTheFileUntilBothHaveDeletedItWhenTwoOfOneNameCame() throws Exception {
        ReceivedSnapshots databases = databases(new RecordingCallback());
        databases.receive(SNAPSHOT, database());
        databases.receive(SNAPSHOT, database());

        assertThat(databases.delete(TERM, INDEX)).isTrue();

        assertGoneWithOneDelete(databases);
    }

    @Test
    void shouldKeepTheDatabaseOfOneMemberWhenAnotherSendsOneOfTheSameName() throws Exception {
        ReceivedSnapshots databases = databases(new RecordingCallback());
        databases.receive(SNAPSHOT.toBuilder().setFrom(0xa).build(), database());
        Message other = SNAPSHOT.toBuilder().setFrom(0xb).build();

        assertThatThrownBy(() -> databases.receive(other, new ByteArrayInputStream(new byte[7])))
                .isInstanceOf(SnapshotStoreException.class)
                .hasMessage("the node has not deleted the database of term 7 and index 1200 that came from member a");

        assertThat(databases.path(TERM, INDEX)).hasSize(100);
        assertGoneWithOneDelete(databases);
        databases.receive(other, new ByteArrayInputStream(new byte[7]));
        assertThat(databases.path(TERM, INDEX)).hasSize(7);
    }

    @Test
    void shouldGiveTheClaimBackWhenRaftThrowsAnError() throws Exception {
        RecordingCallback raft = new RecordingCallback().onProcess(message -> {
            throw new AssertionError("of Raft");
        });
        ReceivedSnapshots databases = databases(raft);
        assertThatThrownBy(() -> databases.receive(SNAPSHOT, database())).isInstanceOf(AssertionError.class);
        assertThat(databases.path(TERM, INDEX)).doesNotExist();

        raft.onProcess(message -> {});
        databases.receive(SNAPSHOT, database());

        assertGoneWithOneDelete(databases);
    }

    @Test
    void shouldGiveTheClaimBackWhenRaftFailsLater() throws Exception {
        RecordingCallback raft = new RecordingCallback();
        raft.room().holdWhen(message -> true);
        ReceivedSnapshots databases = databases(raft);
        databases.receive(SNAPSHOT, database());
        assertThat(databases.path(TERM, INDEX)).exists();

        raft.room().fail(new RejectedExecutionException("closing"));

        assertThat(databases.path(TERM, INDEX)).doesNotExist();
    }

    @Test
    void shouldGiveTheClaimBackWhenTheDatabaseThrowsAnError() throws Exception {
        ReceivedSnapshots databases = databases(new RecordingCallback());
        InputStream broken = new InputStream() {
            @Override
            public int read() {
                throw new AssertionError("of the network");
            }
        };
        databases.receive(SNAPSHOT, database());
        assertThatThrownBy(() -> databases.receive(SNAPSHOT, broken)).isInstanceOf(AssertionError.class);

        assertGoneWithOneDelete(databases);
    }

    @Test
    void shouldKeepRoomForOthersWhenOneMemberSendsDatabasesWithoutEnd() throws Exception {
        ReceivedSnapshots databases =
                new ReceivedSnapshots(new FileSnapshotStore(folder, 350), new RecordingCallback());
        databases.receive(snapshot(0xa, 1), database());
        databases.receive(snapshot(0xa, 2), database());

        assertThatThrownBy(() -> databases.receive(snapshot(0xa, 3), database()))
                .hasMessageEndingWith("200 bytes from member a, and the last 150 bytes are kept for other members");

        databases.receive(snapshot(0xb, 3), database());
        assertThat(databases.path(TERM, 3)).hasSize(100);
    }

    private static Message snapshot(long from, long index) {
        Message.Builder message = SNAPSHOT.toBuilder().setFrom(from);
        message.getSnapshotBuilder().getMetadataBuilder().setIndex(index);
        return message.build();
    }
}
