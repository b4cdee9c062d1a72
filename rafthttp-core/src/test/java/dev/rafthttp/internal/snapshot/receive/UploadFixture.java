package dev.rafthttp.internal.snapshot.receive;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Test fixture that receives uploads from member 2 and stores them in an in-memory directory. Tasks run when the
 * virtual clock advances.
 */
public final class UploadFixture implements AutoCloseable {
    public final PeerFixture member = new PeerFixture();
    public final PeerEnvironment environment;
    public final Peer sender;
    public final FileSnapshotStore store;

    /** The data of each delivered snapshot. */
    public final List<ByteString> received = new ArrayList<>();

    public CompletionStage<Void> accepted = RaftCallback.ACCEPTED;
    public Runnable onDelivery = () -> {};
    public Runnable onFreeBytes = () -> {};
    public LongSupplier taskDelayNanos = () -> 0;
    public Executor executor = task -> member.scheduler.schedule(task, taskDelayNanos.getAsLong());
    public StagingDirectory directory;
    public Uploads uploads;

    private final FileSystem memory;

    public UploadFixture(long quota) {
        this(quota, UnaryOperator.identity());
    }

    public UploadFixture(long quota, UnaryOperator<TestConfig> changes) {
        this(quota, changes, Optional.empty());
    }

    /** Uses a real directory instead. */
    public UploadFixture(Path directory) {
        this(Long.MAX_VALUE, UnaryOperator.identity(), Optional.of(directory));
    }

    private UploadFixture(long quota, UnaryOperator<TestConfig> changes, Optional<Path> root) {
        environment = member.environment(config -> changes.apply(config.groups(true)), task -> executor.execute(task));
        sender = newPeer();
        memory = Jimfs.newFileSystem(Configuration.unix().toBuilder()
                .setBlockSize(512)
                .setFileTimeSource(() -> FileTime.from(member.scheduler.now()))
                .build());
        store = new FileSnapshotStore(root.orElse(memory.getPath("/snapshots")), quota);
        uploads = start();
    }

    public static Message message(long index) {
        return TestMessages.fromPeer(TestMessages.snapshot(index));
    }

    /** Returns what follows the data in an upload's content. */
    public static ByteString trailer(Message message) {
        ByteBuffer length = ByteBuffer.allocate(Long.BYTES).putLong(message.getSerializedSize());
        return message.toByteString().concat(ByteString.copyFrom(length.flip()));
    }

    public Peer newPeer() {
        return newPeer(2);
    }

    public Peer newPeer(long id) {
        return new Peer(
                environment,
                new MemberId(id),
                List.of(URI.create("http://10.0.0.2:2380")),
                Dialect.PUSH,
                false,
                (url, message, outcome) -> outcome.failed(new IOException("unexpected post")));
    }

    private Uploads start() {
        directory = new StagingDirectory(new SnapshotReceiver() {
            @Override
            public Path directory() {
                return store.directory();
            }

            @Override
            public long freeBytes() throws IOException {
                onFreeBytes.run();
                return store.freeBytes();
            }

            @Override
            public CompletionStage<Void> receive(
                    Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft) throws IOException {
                received.add(ByteString.copyFrom(Files.readAllBytes(data)));
                onDelivery.run();
                return accepted;
            }
        });
        Uploads started = new Uploads(environment, directory);
        started.start();
        return started;
    }

    public void restart() {
        uploads.close();
        uploads = start();
    }

    public void pass(Duration time) {
        member.scheduler.advance(time);
    }

    /** Returns the path of the partial file of the sender's snapshot with this index. */
    public Path partialFile(long index) throws IOException {
        return new StagingDirectory(store).pathOf(sender.id(), new UploadRequest.Offer(0, 0, 0, index, 0, false));
    }

    /** Returns a path like that of a snapshot that another process has staged. */
    public Path temporaryFile() throws IOException {
        return new StagingDirectory(store).stage().file();
    }

    /** Makes room for another transfer, which ends at once. */
    public void reserve(long bytes) throws IOException {
        StagedSnapshot other = directory.stage();
        try {
            other.create(bytes);
        } finally {
            other.discard();
        }
    }

    public List<Path> files() throws IOException {
        try (Stream<Path> files = Files.list(store.directory())) {
            return files.sorted().toList();
        }
    }

    @Override
    public void close() throws IOException {
        memory.close();
    }
}
