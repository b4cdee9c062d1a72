package dev.rafthttp.sidecar.session;

import com.google.protobuf.ByteString;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.snapshot.receive.StagedSnapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;

/**
 * Holds the data of a snapshot from the node while it is being sent. One thread appends the data, and any thread may
 * then read or discard it. Methods may block.
 */
interface OutgoingData {
    void append(ByteBuffer bytes) throws IOException;

    /** Returns the complete data, which can be read until {@link #discard}. */
    SnapshotSource source() throws IOException;

    /** Frees the space. Idempotent. */
    void discard();

    /** Data in a file that has been created. */
    record InFile(StagedSnapshot file) implements OutgoingData {
        @Override
        public void append(ByteBuffer bytes) throws IOException {
            file.append(bytes);
        }

        @Override
        public SnapshotSource source() throws IOException {
            return file.source();
        }

        @Override
        public void discard() {
            file.discard();
        }
    }

    /** Data that is too small to be worth a file. The caller limits its size. */
    final class InMemory implements OutgoingData {
        private final CompletionStage<Void> abandoned;
        private volatile ByteString data = ByteString.EMPTY;

        /** @param abandoned cancels the work of the data's readers */
        InMemory(CompletionStage<Void> abandoned) {
            this.abandoned = abandoned;
        }

        @Override
        public synchronized void append(ByteBuffer bytes) {
            data = data.concat(ByteString.copyFrom(bytes));
        }

        @Override
        public SnapshotSource source() {
            long size = data.size();
            return new SnapshotSource() {
                @Override
                public long size() {
                    return size;
                }

                @Override
                public int read(long position, ByteBuffer target) throws IOException {
                    return SnapshotSource.of(data).read(position, target);
                }

                @Override
                public void cancelWith(Runnable cancel) {
                    abandoned.thenRun(cancel);
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public synchronized void discard() {
            data = ByteString.EMPTY;
        }
    }
}
