package dev.rafthttp.system.contract;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.Loss;
import dev.rafthttp.sidecarclient.SidecarListener;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.testkit.Undeclared;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Implements the application's interfaces, so that chosen methods throw. These cannot be dynamic proxies, which wrap
 * undeclared exceptions in unchecked ones. Thread-safe.
 */
final class FaultyCode {
    static final String MESSAGE = "the node's own bug";

    final AtomicInteger closes = new AtomicInteger();

    /** The methods that have been called without throwing. */
    final Set<String> returned = ConcurrentHashMap.newKeySet();

    private final Map<String, Fault> faults = new ConcurrentHashMap<>();

    private record Fault(Kind kind, boolean isOnce) {}

    /** What a method throws. */
    enum Kind {
        ERROR,
        UNCHECKED,
        IO,
        INTERRUPTED,
        /** Neither an exception nor an error, like Scala's {@code ControlThrowable}. */
        THROWABLE;

        Throwable create() {
            return switch (this) {
                case ERROR -> new NoClassDefFoundError(MESSAGE);
                case UNCHECKED -> new IllegalStateException(MESSAGE);
                case IO -> new IOException(MESSAGE);
                case INTERRUPTED -> new InterruptedException(MESSAGE);
                case THROWABLE -> new Throwable(MESSAGE);
            };
        }
    }

    /** Fails every call until {@link #repair}. */
    void failIn(String method, Kind kind) {
        faults.put(method, new Fault(kind, false));
    }

    /** Fails the next call of each method. */
    void failOnceIn(Collection<String> methods, Kind kind) {
        methods.forEach(method -> faults.put(method, new Fault(kind, true)));
    }

    /** Returns the methods whose next call will throw. */
    List<String> pending() {
        return List.copyOf(faults.keySet());
    }

    void repair() {
        faults.clear();
    }

    void enter(String method) {
        Fault fault = faults.get(method);
        if (fault != null && (!fault.isOnce || faults.remove(method, fault))) {
            Undeclared.raise(fault.kind.create());
        }
        returned.add(method);
    }

    <T> T enter(String method, T result) {
        enter(method);
        return result;
    }

    RaftCallback around(RaftCallback raft) {
        return new RaftCallback() {
            @Override
            public CompletionStage<Void> process(Envelope envelope) throws Exception {
                return enter("process", raft).process(envelope);
            }

            @Override
            public CompletionStage<Void> processSnapshot(Envelope snapshot) throws Exception {
                return enter("processSnapshot", raft).processSnapshot(snapshot);
            }

            @Override
            public boolean isIdRemoved(MemberId id) {
                return enter("isIdRemoved", raft).isIdRemoved(id);
            }

            @Override
            public void reportUnreachable(MemberId id) {
                enter("reportUnreachable", raft).reportUnreachable(id);
            }

            @Override
            public void reportDown(MemberId id) {
                enter("reportDown", raft).reportDown(id);
            }

            @Override
            public void reportDropped(MemberId peer, long group, DropReason reason) {
                enter("reportDropped", raft).reportDropped(peer, group, reason);
            }

            @Override
            public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
                enter("reportSnapshot", raft).reportSnapshot(snapshot, status);
            }

            @Override
            public void reportRemoved(RemovedMemberException cause) {
                enter("reportRemoved", raft).reportRemoved(cause);
            }
        };
    }

    SnapshotSource around(SnapshotSource source) {
        return new SnapshotSource() {
            @Override
            public long size() {
                return enter("size", source).size();
            }

            @Override
            public int read(long position, ByteBuffer target) throws IOException {
                return enter("read", source).read(position, target);
            }

            @Override
            public void cancelWith(Runnable cancel) {
                enter("cancelWith");
            }

            @Override
            public void close() {
                closes.incrementAndGet();
                enter("close");
            }
        };
    }

    SnapshotReceiver around(SnapshotReceiver receiver) {
        return new SnapshotReceiver() {
            @Override
            public Path directory() {
                return enter("directory", receiver).directory();
            }

            @Override
            public long freeBytes() throws IOException {
                return enter("freeBytes", receiver).freeBytes();
            }

            @Override
            public CompletionStage<Void> receive(
                    Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft) throws IOException {
                CompletableFuture<Void> stage = new CompletableFuture<>() {
                    @Override
                    public CompletableFuture<Void> whenComplete(BiConsumer<? super Void, ? super Throwable> action) {
                        enter("whenComplete");
                        return super.whenComplete(action);
                    }
                };
                enter("receive", receiver)
                        .receive(snapshot, data, raft)
                        .whenComplete((done, failure) -> Stages.complete(stage, failure));
                return stage;
            }
        };
    }

    Compression around(Compression algorithm) {
        return new Compression() {
            @Override
            public String name() {
                return algorithm.name();
            }

            @Override
            public Compressor newCompressor() {
                Compressor context = enter("newCompressor", algorithm).newCompressor();
                return new Compressor() {
                    @Override
                    public void compress(ByteBuffer input, ByteBuffer output, boolean isLast) throws IOException {
                        enter("compress", context).compress(input, output, isLast);
                    }

                    @Override
                    public void close() {
                        context.close();
                        enter("Compressor.close");
                    }
                };
            }

            @Override
            public Decompressor newDecompressor() {
                Decompressor context = enter("newDecompressor", algorithm).newDecompressor();
                return new Decompressor() {
                    @Override
                    public void decompress(ByteBuffer input, ByteBuffer output) throws IOException {
                        enter("decompress", context).decompress(input, output);
                    }

                    @Override
                    public void close() {
                        context.close();
                        enter("Decompressor.close");
                    }
                };
            }
        };
    }

    TransportListener transportListener() {
        PeerListener ofPeer = new PeerListener() {
            @Override
            public void onEvent(PeerEvent event) {
                enter("onEvent");
            }

            @Override
            public void sent(Lane lane, MessageType type, int messages, long bytes) {
                enter("sent");
            }

            @Override
            public void received(Lane lane, MessageType type, int messages, long bytes) {
                enter("received");
            }
        };
        return new TransportListener() {
            @Override
            public Runnable onStart(Supplier<TransportStatus> status) {
                return enter("onStart", () -> enter("onClose"));
            }

            @Override
            public PeerListener forPeer(MemberId id) {
                return enter("forPeer", ofPeer);
            }

            @Override
            public PeerListener forUnknown(MemberId id) {
                return enter("forUnknown", ofPeer);
            }
        };
    }

    SidecarListener sidecarListener() {
        return new SidecarListener() {
            @Override
            public void onConnect() {
                enter("onConnect");
            }

            @Override
            public void onDisconnect(Exception cause) {
                enter("onDisconnect");
            }

            @Override
            public void onLoss(Loss loss) {
                enter("onLoss");
            }

            @Override
            public void onDraining(Duration grace) {
                enter("onDraining");
            }
        };
    }
}
