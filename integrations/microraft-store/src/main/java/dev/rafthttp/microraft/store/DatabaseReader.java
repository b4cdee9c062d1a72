package dev.rafthttp.microraft.store;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** Reads the {@link Keys} of an open database. Thread-safe. */
final class DatabaseReader {
    private final RocksDB rocks;

    /** Receives numbered values in order. */
    @FunctionalInterface
    interface Visitor<T> {
        void visit(long index, T value) throws IOException;
    }

    DatabaseReader(RocksDB rocks) {
        this.rocks = rocks;
    }

    /** Returns the groups that have any key. */
    List<Long> groups() throws RocksDBException {
        List<Long> groups = new ArrayList<>();
        try (RocksIterator keys = rocks.newIterator()) {
            keys.seek(Keys.ofGroup(0).start);
            while (keys.isValid()) {
                long group = Keys.group(keys.key());
                groups.add(group);
                keys.seek(Keys.ofGroup(group).end);
            }
            keys.status();
        }
        return groups;
    }

    /** Rejects a database from which a restore would found an empty cluster, in the place of one that has data. */
    void checkRestorable() throws IOException, RocksDBException {
        for (long group : groups()) {
            if (ReplicaReader.exists(this, group)
                    && (get(Keys.of(group, Keys.SNAPSHOT)) != null
                            || !isEmpty(Keys.ofIndexes(group, Keys.ENTRY, 1, Long.MAX_VALUE)))) {
                return;
            }
        }
        throw new IOException("no replica in it has an entry or a snapshot; use a member that has joined its cluster");
    }

    /** Returns a value that is never split. */
    byte @Nullable [] get(byte[] key) throws RocksDBException {
        return rocks.get(Keys.withPiece(key, Keys.LAST_PIECE));
    }

    boolean isEmpty(Keys.Range range) throws RocksDBException {
        try (Slice end = new Slice(range.end);
                ReadOptions bounded = new ReadOptions().setIterateUpperBound(end);
                RocksIterator keys = rocks.newIterator(bounded)) {
            keys.seek(range.start);
            keys.status();
            return !keys.isValid();
        }
    }

    /** Visits the values in a range in order, with their pieces joined. Skips the last one if it is incomplete. */
    void scan(Keys.Range range, Visitor<ByteString> visitor) throws IOException, RocksDBException {
        try (Slice end = new Slice(range.end);
                ReadOptions bounded =
                        new ReadOptions().setIterateUpperBound(end).setFillCache(false);
                RocksIterator keys = rocks.newIterator(bounded)) {
            ByteString value = ByteString.EMPTY;
            for (keys.seek(range.start); keys.isValid(); keys.next()) {
                byte[] key = keys.key();
                value = value.concat(UnsafeByteOperations.unsafeWrap(keys.value()));
                if (Keys.isLastPiece(key)) {
                    visitor.visit(Keys.index(key), value);
                    value = ByteString.EMPTY;
                }
            }
            keys.status();
        }
    }
}
