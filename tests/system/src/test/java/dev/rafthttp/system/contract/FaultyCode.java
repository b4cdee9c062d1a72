package dev.rafthttp.system.contract;

import dev.rafthttp.Envelope;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** Wraps a node's snapshot code, so that one of its methods throws. Thread-safe. */
final class FaultyCode {
    static final String MESSAGE = "the node's own bug";

    final AtomicInteger closes = new AtomicInteger();

    private volatile String faultyMethod = "";
    private volatile boolean throwsError;

    void failIn(String method, boolean withError) {
        throwsError = withError;
        faultyMethod = method;
    }

    void repair() {
        faultyMethod = "";
    }

    private void enter(String method) {
        if (method.equals(faultyMethod) && throwsError) {
            throw new NoClassDefFoundError(MESSAGE);
        } else if (method.equals(faultyMethod)) {
            throw new IllegalStateException(MESSAGE);
        }
    }

    SnapshotSource around(SnapshotSource source) {
        return new SnapshotSource() {
            @Override
            public long size() {
                enter("size");
                return source.size();
            }

            @Override
            public int read(long position, ByteBuffer target) throws IOException {
                enter("read");
                return source.read(position, target);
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
                enter("directory");
                return receiver.directory();
            }

            @Override
            public long freeBytes() throws IOException {
                enter("freeBytes");
                return receiver.freeBytes();
            }

            @Override
            public CompletionStage<Void> receive(
                    Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft) throws IOException {
                enter("receive");
                return receiver.receive(snapshot, data, raft);
            }
        };
    }
}
