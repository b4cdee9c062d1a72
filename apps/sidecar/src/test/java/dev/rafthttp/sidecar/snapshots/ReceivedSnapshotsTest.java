package dev.rafthttp.sidecar.snapshots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.SnapshotStoreException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How long the file of snapshot data is kept. */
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

    private ReceivedSnapshots snapshotStore(RaftCallback raft) throws IOException {
        return new ReceivedSnapshots(new FileSnapshotStore(folder), raft);
    }

    private static InputStream snapshotData() {
        return new ByteArrayInputStream(new byte[100]);
    }

    private static void assertGoneWithOneDelete(ReceivedSnapshots snapshotStore) throws IOException {
        assertThat(snapshotStore.path(key(INDEX))).exists();
        assertThat(snapshotStore.delete(key(INDEX))).isTrue();
        assertThat(snapshotStore.path(key(INDEX))).doesNotExist();
        assertThat(snapshotStore.delete(key(INDEX))).isFalse();
    }

    @Test
    void shouldKeepTheFileUntilBothHaveDeletedItWhenTwoOfOneNameCame() throws Exception {
        ReceivedSnapshots snapshotStore = snapshotStore(new RecordingCallback());
        snapshotStore.receive(SNAPSHOT, snapshotData());
        snapshotStore.receive(SNAPSHOT, snapshotData());

        assertThat(snapshotStore.delete(key(INDEX))).isTrue();

        assertGoneWithOneDelete(snapshotStore);
    }

    @Test
    void shouldKeepTheSnapshotDataOfOneMemberWhenAnotherSendsOneOfTheSameName() throws Exception {
        ReceivedSnapshots snapshotStore = snapshotStore(new RecordingCallback());
        snapshotStore.receive(SNAPSHOT.toBuilder().setFrom(0xa).build(), snapshotData());
        Message other = SNAPSHOT.toBuilder().setFrom(0xb).build();

        assertThatThrownBy(() -> snapshotStore.receive(other, new ByteArrayInputStream(new byte[7])))
                .isInstanceOf(SnapshotStoreException.class)
                .hasMessage("member a has sent the snapshot of term 7 and index 1200 already");

        assertThat(snapshotStore.path(key(INDEX))).hasSize(100);
        assertGoneWithOneDelete(snapshotStore);
        snapshotStore.receive(other, new ByteArrayInputStream(new byte[7]));
        assertThat(snapshotStore.path(key(INDEX))).hasSize(7);
    }

    @Test
    void shouldReplaceTheDataWhenTheLeaderOfALaterTermSendsTheSameSnapshot() throws Exception {
        ReceivedSnapshots snapshotStore = snapshotStore(new RecordingCallback());
        snapshotStore.receive(SNAPSHOT.toBuilder().setFrom(0xa).setTerm(7).build(), snapshotData());

        snapshotStore.receive(
                SNAPSHOT.toBuilder().setFrom(0xc).setTerm(8).build(), new ByteArrayInputStream(new byte[7]));

        assertThat(snapshotStore.path(key(INDEX))).hasSize(7);
        assertThat(snapshotStore.delete(key(INDEX))).isTrue();
        assertGoneWithOneDelete(snapshotStore);
    }

    @Test
    void shouldGiveTheClaimBackWhenRaftThrowsAnError() throws Exception {
        RecordingCallback raft = new RecordingCallback().onProcess(message -> {
            throw new AssertionError("of Raft");
        });
        ReceivedSnapshots snapshotStore = snapshotStore(raft);
        assertThatThrownBy(() -> snapshotStore.receive(SNAPSHOT, snapshotData()))
                .isInstanceOf(AssertionError.class);
        assertThat(snapshotStore.path(key(INDEX))).doesNotExist();

        raft.onProcess(message -> {});
        snapshotStore.receive(SNAPSHOT, snapshotData());

        assertGoneWithOneDelete(snapshotStore);
    }

    @Test
    void shouldGiveTheClaimBackWhenRaftFailsLater() throws Exception {
        RecordingCallback raft = new RecordingCallback();
        raft.backpressure().holdWhen(message -> true);
        ReceivedSnapshots snapshotStore = snapshotStore(raft);
        snapshotStore.receive(SNAPSHOT, snapshotData());
        assertThat(snapshotStore.path(key(INDEX))).exists();

        raft.backpressure().fail(new RejectedExecutionException("closing"));

        assertThat(snapshotStore.path(key(INDEX))).doesNotExist();
    }

    @Test
    void shouldGiveTheClaimBackWhenTheSnapshotDataThrowsAnError() throws Exception {
        ReceivedSnapshots snapshotStore = snapshotStore(new RecordingCallback());
        InputStream broken = new InputStream() {
            @Override
            public int read() {
                throw new AssertionError("of the network");
            }
        };
        snapshotStore.receive(SNAPSHOT, snapshotData());
        assertThatThrownBy(() -> snapshotStore.receive(SNAPSHOT, broken)).isInstanceOf(AssertionError.class);

        assertGoneWithOneDelete(snapshotStore);
    }

    @Test
    void shouldKeepCapacityForOthersWhenOneMemberSendsSnapshotDataWithoutEnd() throws Exception {
        ReceivedSnapshots snapshotStore =
                new ReceivedSnapshots(new FileSnapshotStore(folder, 350), new RecordingCallback());
        snapshotStore.receive(snapshot(0xa, 1), snapshotData());
        snapshotStore.receive(snapshot(0xa, 2), snapshotData());

        assertThatThrownBy(() -> snapshotStore.receive(snapshot(0xa, 3), snapshotData()))
                .hasMessageEndingWith("200 bytes from member a, and the last 150 bytes are kept for other members");

        snapshotStore.receive(snapshot(0xb, 3), snapshotData());
        assertThat(snapshotStore.path(key(3))).hasSize(100);
    }

    @Test
    void shouldRenameTheFileWhenItCameAsAnUpload() throws Exception {
        ReceivedSnapshots snapshotStore = snapshotStore(new RecordingCallback());
        Path upload = Files.write(folder.toRealPath().resolve("upload"), new byte[100]);

        snapshotStore.receive(SNAPSHOT, upload);

        assertThat(upload).doesNotExist();
        assertGoneWithOneDelete(snapshotStore);
    }

    /** As an earlier run has left it. */
    private static void leave(ReceivedSnapshots snapshotStore, long index, Duration age) throws IOException {
        Path file = Files.write(snapshotStore.path(key(index)), new byte[100]);
        Files.setLastModifiedTime(file, FileTime.from(Instant.now().minus(age)));
    }

    private static List<Long> indexes(ReceivedSnapshots snapshotStore) throws IOException {
        return snapshotStore.list().stream()
                .map(FileSnapshotStore.Stored::index)
                .toList();
    }

    @Test
    void shouldDeleteWhatIsTooOldUnlessItIsArrivingAgain() throws Exception {
        RecordingCallback raft = new RecordingCallback();
        raft.backpressure().holdWhen(message -> true);
        ReceivedSnapshots snapshotStore = snapshotStore(raft);
        snapshotStore.receive(snapshot(0xa, 3), snapshotData());
        leave(snapshotStore, 1, Duration.ofHours(25));
        leave(snapshotStore, 2, Duration.ofHours(23));
        leave(snapshotStore, 3, Duration.ofHours(25));

        snapshotStore.expire(Duration.ofDays(1));

        assertThat(indexes(snapshotStore)).containsExactly(2L, 3L);
    }

    @Test
    void shouldEvictTheOldestButNeitherTheFreshNorTheLatestWhenSpaceIsNeeded() throws Exception {
        ReceivedSnapshots snapshotStore =
                new ReceivedSnapshots(new FileSnapshotStore(folder, 400), new RecordingCallback());
        leave(snapshotStore, 1, Duration.ofHours(1));
        leave(snapshotStore, 2, Duration.ofHours(2));
        leave(snapshotStore, 3, Duration.ZERO);
        leave(snapshotStore, 4, Duration.ofHours(3));

        assertThat(snapshotStore.evictableBytes()).isEqualTo(200);
        snapshotStore.evict(100);
        assertThat(indexes(snapshotStore)).containsExactly(1L, 3L, 4L);
        snapshotStore.evict(400);
        assertThat(indexes(snapshotStore)).containsExactly(3L, 4L);
    }

    @Test
    void shouldEvictWhenAStreamFindsTheQuotaUsedUp() throws Exception {
        ReceivedSnapshots snapshotStore =
                new ReceivedSnapshots(new FileSnapshotStore(folder, 200), new RecordingCallback());
        leave(snapshotStore, 1, Duration.ofHours(2));
        leave(snapshotStore, 2, Duration.ofHours(1));

        snapshotStore.receive(snapshot(0xa, 3), snapshotData());

        assertThat(indexes(snapshotStore)).containsExactly(2L, 3L);
    }

    private static Message snapshot(long from, long index) {
        Message.Builder message = SNAPSHOT.toBuilder().setFrom(from);
        message.getSnapshotBuilder().getMetadataBuilder().setIndex(index);
        return message.build();
    }

    private static SnapshotKey key(long index) {
        return new SnapshotKey(0, TERM, index);
    }

    @Test
    void shouldKeepTheLatestOfEachGroupUntilItExpiresWhenSpaceIsNeeded() throws IOException {
        ReceivedSnapshots snapshotStore = snapshotStore(new RecordingCallback());
        for (long group : new long[] {0, 7, 8}) {
            for (long index = 1; index <= 2; index++) {
                Path file = Files.write(snapshotStore.path(new SnapshotKey(group, TERM, index)), new byte[10]);
                Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
            }
        }

        snapshotStore.evict(Long.MAX_VALUE);
        assertThat(snapshotStore.list())
                .extracting(SnapshotKey::of)
                .containsExactly(key(2), new SnapshotKey(7, TERM, 2), new SnapshotKey(8, TERM, 2));

        snapshotStore.expire(Duration.ofDays(1));
        assertThat(snapshotStore.list()).isEmpty();
    }
}
