package dev.rafthttp.sidecar.snapshots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.Backpressure;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.FileSnapshotStore.Key;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the retention of received snapshot files. */
class ReceivedSnapshotsTest {
    private static final long TERM = 7;
    private static final long INDEX = 1_200;
    private static final Message SNAPSHOT = Message.newBuilder()
            .setType(MessageType.MsgSnap)
            .setFrom(0xa)
            .setSnapshot(Snapshot.newBuilder()
                    .setMetadata(SnapshotMetadata.newBuilder().setTerm(TERM).setIndex(INDEX)))
            .build();

    @TempDir
    private Path directory;

    private final Backpressure raft = new Backpressure(message -> {});

    private ReceivedSnapshots snapshotStore() {
        return new ReceivedSnapshots(new FileSnapshotStore(directory));
    }

    /** Receives a snapshot in the same way as the transport. */
    private void receive(ReceivedSnapshots snapshotStore, Message snapshot, int bytes) throws IOException {
        MemberId sender = new MemberId(snapshot.getFrom());
        snapshotStore.admit(sender, 0);
        Path staged = Files.write(directory.resolve("upload-1.tmp"), new byte[bytes]);
        snapshotStore.receive(new Envelope(sender, 0, snapshot), staged, each -> raft.take(each.message()));
    }

    private static void assertOneDeleteRemovesFile(ReceivedSnapshots snapshotStore) throws IOException {
        assertThat(snapshotStore.path(key(INDEX))).exists();
        assertThat(snapshotStore.delete(key(INDEX))).isTrue();
        assertThat(snapshotStore.path(key(INDEX))).doesNotExist();
        assertThat(snapshotStore.delete(key(INDEX))).isFalse();
    }

    @Test
    void shouldRequireTwoDeletesWhenSnapshotIsReceivedTwice() throws Exception {
        ReceivedSnapshots snapshotStore = snapshotStore();
        receive(snapshotStore, SNAPSHOT, 100);
        receive(snapshotStore, SNAPSHOT, 100);

        assertThat(snapshotStore.delete(key(INDEX))).isTrue();

        assertOneDeleteRemovesFile(snapshotStore);
    }

    @Test
    void shouldRejectOverwriteByAnotherMember() throws Exception {
        ReceivedSnapshots snapshotStore = snapshotStore();
        receive(snapshotStore, SNAPSHOT.toBuilder().setFrom(0xa).build(), 100);
        Message other = SNAPSHOT.toBuilder().setFrom(0xb).build();

        assertThatThrownBy(() -> receive(snapshotStore, other, 7))
                .isInstanceOf(IOException.class)
                .hasMessage("cannot overwrite snapshot (term 7, index 1200): already received from member a");

        assertThat(snapshotStore.path(key(INDEX))).hasSize(100);
        assertOneDeleteRemovesFile(snapshotStore);
        receive(snapshotStore, other, 7);
        assertThat(snapshotStore.path(key(INDEX))).hasSize(7);
    }

    @Test
    void shouldReplaceDataWhenLaterLeaderSendsSameSnapshot() throws Exception {
        ReceivedSnapshots snapshotStore = snapshotStore();
        receive(snapshotStore, SNAPSHOT.toBuilder().setFrom(0xa).setTerm(7).build(), 100);

        receive(snapshotStore, SNAPSHOT.toBuilder().setFrom(0xc).setTerm(8).build(), 7);

        assertThat(snapshotStore.path(key(INDEX))).hasSize(7);
        assertThat(snapshotStore.delete(key(INDEX))).isTrue();
        assertOneDeleteRemovesFile(snapshotStore);
    }

    @Test
    void shouldReleaseReferenceWhenDeliveryFails() throws Exception {
        raft.holdWhen(message -> true);
        ReceivedSnapshots snapshotStore = snapshotStore();
        receive(snapshotStore, SNAPSHOT, 100);
        assertThat(snapshotStore.path(key(INDEX))).exists();

        raft.fail(new RejectedExecutionException("closing"));

        assertThat(snapshotStore.path(key(INDEX))).doesNotExist();
    }

    @Test
    void shouldPreventOneMemberFromFillingSnapshotQuota() throws Exception {
        ReceivedSnapshots snapshotStore = new ReceivedSnapshots(new FileSnapshotStore(directory, 350));
        receive(snapshotStore, snapshot(0xa, 1), 100);
        receive(snapshotStore, snapshot(0xa, 2), 100);

        assertThatThrownBy(() -> receive(snapshotStore, snapshot(0xa, 3), 100))
                .hasMessageEndingWith("200 bytes from member a; the remaining 150 bytes are reserved for other members;"
                        + " delete snapshot data that is no longer needed");

        receive(snapshotStore, snapshot(0xb, 3), 100);
        assertThat(snapshotStore.path(key(3))).hasSize(100);
    }

    /** Creates a file as if it were left over from an earlier run. */
    private static void createFile(ReceivedSnapshots snapshotStore, long index, Duration age) throws IOException {
        Path file = Files.write(snapshotStore.path(key(index)), new byte[100]);
        Files.setLastModifiedTime(file, FileTime.from(Instant.now().minus(age)));
    }

    private static List<Long> indexes(ReceivedSnapshots snapshotStore) throws IOException {
        return snapshotStore.list().stream().map(each -> each.key().index()).toList();
    }

    @Test
    void shouldExpireOldFilesUnlessDeliveryIsPending() throws Exception {
        raft.holdWhen(message -> true);
        ReceivedSnapshots snapshotStore = snapshotStore();
        receive(snapshotStore, snapshot(0xa, 3), 100);
        createFile(snapshotStore, 1, Duration.ofHours(25));
        createFile(snapshotStore, 2, Duration.ofHours(23));
        createFile(snapshotStore, 3, Duration.ofHours(25));

        snapshotStore.expire(Duration.ofDays(1));

        assertThat(indexes(snapshotStore)).containsExactly(2L, 3L);
    }

    @Test
    void shouldEvictOldestFilesButKeepRecentAndLatestSnapshots() throws Exception {
        ReceivedSnapshots snapshotStore = new ReceivedSnapshots(new FileSnapshotStore(directory, 400));
        createFile(snapshotStore, 1, Duration.ofHours(1));
        createFile(snapshotStore, 2, Duration.ofHours(2));
        createFile(snapshotStore, 3, Duration.ZERO);
        createFile(snapshotStore, 4, Duration.ofHours(3));

        snapshotStore.reclaimSpace(201);
        assertThat(indexes(snapshotStore))
                .as("files kept when eviction cannot free enough space")
                .hasSize(4);
        snapshotStore.reclaimSpace(100);
        assertThat(indexes(snapshotStore)).containsExactly(1L, 3L, 4L);
        snapshotStore.reclaimSpace(200);
        assertThat(indexes(snapshotStore)).containsExactly(3L, 4L);
    }

    private static Message snapshot(long from, long index) {
        Message.Builder message = SNAPSHOT.toBuilder().setFrom(from);
        message.getSnapshotBuilder().getMetadataBuilder().setIndex(index);
        return message.build();
    }

    private static Key key(long index) {
        return new Key(0, TERM, index);
    }

    @Test
    void shouldKeepLatestSnapshotPerGroupUntilExpiry() throws IOException {
        ReceivedSnapshots snapshotStore = new ReceivedSnapshots(new FileSnapshotStore(directory, 60));
        for (long group : new long[] {0, 7, 8}) {
            for (long index = 1; index <= 2; index++) {
                Path file = Files.write(snapshotStore.path(new Key(group, TERM, index)), new byte[10]);
                Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
            }
        }

        snapshotStore.reclaimSpace(30);
        snapshotStore.reclaimSpace(40);
        assertThat(snapshotStore.list())
                .extracting(FileSnapshotStore.Stored::key)
                .containsExactly(key(2), new Key(7, TERM, 2), new Key(8, TERM, 2));

        snapshotStore.expire(Duration.ofDays(1));
        assertThat(snapshotStore.list()).isEmpty();
    }

    @Test
    void shouldLimitNumberOfFilesAndReserveSomeForOtherMembers() throws Exception {
        ReceivedSnapshots snapshotStore = new ReceivedSnapshots(new FileSnapshotStore(directory), 4);
        receive(snapshotStore, snapshot(0xa, 1), 0);
        receive(snapshotStore, snapshot(0xa, 2), 0);

        assertThatThrownBy(() -> receive(snapshotStore, snapshot(0xa, 3), 0))
                .hasMessageEndingWith(
                        "2 files from member a; the remaining 2 of 4 files are reserved for other members;"
                                + " delete snapshot data that is no longer needed");

        receive(snapshotStore, snapshot(0xb, 3), 0);
        assertThat(indexes(snapshotStore)).containsExactly(1L, 2L, 3L);
    }

    @Test
    void shouldAdmitSnapshotAtFileLimitWhenFileIsMissingOrEvictable() throws Exception {
        ReceivedSnapshots snapshotStore = new ReceivedSnapshots(new FileSnapshotStore(directory), 4);
        receive(snapshotStore, snapshot(0xa, 1), 0);
        receive(snapshotStore, snapshot(0xa, 2), 0);

        Files.delete(snapshotStore.path(key(1)));
        receive(snapshotStore, snapshot(0xa, 3), 0);
        Files.setLastModifiedTime(snapshotStore.path(key(2)), FileTime.from(Instant.EPOCH));
        receive(snapshotStore, snapshot(0xa, 4), 0);

        assertThat(indexes(snapshotStore)).containsExactly(3L, 4L);
    }
}
