import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.Checksum;

/**
 * Converts the data directory of a stopped example store from version 1 of its log format to version 2. It only reads
 * the old directory, and the new one gets its name when it is complete. Runs from source, on the JDK alone.
 *
 * <p>A record of version 1 has the length of its content, the checksum of its content, and the content. Version 2 adds a
 * checksum of the first two fields, and begins with a record that says how much of the log a crash cannot have torn.
 */
public final class ConvertLog {
    private static final List<String> STORES = List.of("java-raft", "etcd-raft", "raft-rs", "openraft");
    private static final int HEADER_BYTES = 2 * Integer.BYTES;

    private interface Content {
        void writeTo(DataOutputStream out) throws IOException;
    }

    private final String store;
    private final boolean isJavaRaft;

    private ConvertLog(String store) {
        this.store = store;
        this.isJavaRaft = store.equals("java-raft");
    }

    public static void main(String[] args) {
        if (args.length != 3 || !STORES.contains(args[0])) {
            System.err.println("usage: java ConvertLog.java " + String.join("|", STORES) + " OLD-DIR NEW-DIR");
            System.exit(2);
        }
        try {
            new ConvertLog(args[0]).convert(Path.of(args[1]), Path.of(args[2]).toAbsolutePath());
        } catch (IOException | UncheckedIOException e) {
            // The message of a FileSystemException may be nothing but a path.
            System.err.println(
                    "cannot convert " + args[1] + ": " + (e instanceof FileSystemException ? e : e.getMessage()));
            System.exit(1);
        }
    }

    private void convert(Path source, Path target) throws IOException {
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException(target + " already exists");
        }
        if (target.getParent().toRealPath().startsWith(source.toRealPath())) {
            throw new IOException(target + " is inside the old directory");
        }
        List<ByteBuffer> records = readLog(source.resolve("log"));
        Path temporary = Files.createTempDirectory(target.getParent(), target.getFileName() + ".incomplete-");
        try {
            copyAllButLog(source, temporary);
            write(temporary.resolve("log"), out -> writeLog(records, out));
            for (Path path : walk(temporary)) {
                sync(path);
            }
            Files.move(temporary, target);
        } finally {
            if (Files.exists(temporary)) {
                for (Path path : walk(temporary).stream()
                        .sorted(Comparator.reverseOrder())
                        .toList()) {
                    Files.delete(path);
                }
            }
        }
        sync(target.getParent());
        System.out.println("converted " + records.size() + " records into " + target);
    }

    /** Returns the content of each record. */
    private List<ByteBuffer> readLog(Path file) throws IOException {
        ByteBuffer log;
        try (FileChannel channel = FileChannel.open(file)) {
            if (channel.size() > Integer.MAX_VALUE) {
                throw new IOException(file + " is too large: " + channel.size() + " bytes (limit 2 GiB)");
            }
            log = channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size());
        }
        List<ByteBuffer> records = new ArrayList<>();
        for (int offset = 0; offset < log.limit(); ) {
            Optional<ByteBuffer> content = recordAt(log, offset);
            if (content.isEmpty()) {
                checkTorn(file, log, offset);
                System.out.println(file + ": dropped an incomplete last record of " + (log.limit() - offset)
                        + " bytes at offset " + offset);
                break;
            }
            records.add(content.get());
            offset += HEADER_BYTES + content.get().limit();
        }
        return records;
    }

    /** Returns the content of an intact record. None is empty, so a run of zeros does not count as records. */
    private Optional<ByteBuffer> recordAt(ByteBuffer log, int offset) {
        int available = log.limit() - offset - HEADER_BYTES;
        int length = available > 0 ? log.getInt(offset) : 0;
        if (length <= 0 || length > available) {
            return Optional.empty();
        }
        return Optional.of(log.slice(offset + HEADER_BYTES, length))
                .filter(content -> checksum(content) == log.getInt(offset + Integer.BYTES));
    }

    /** Throws unless a crash explains the bad record. Dropping any other could lose a vote or a committed entry. */
    private void checkTorn(Path file, ByteBuffer log, int offset) throws IOException {
        // The first record may hold the whole state at the last compaction.
        if (offset == 0) {
            boolean hasVersion2 = log.limit() >= HEADER_BYTES + Integer.BYTES
                    && checksum(log.slice(0, HEADER_BYTES)) == log.getInt(HEADER_BYTES);
            throw new IOException(
                    hasVersion2
                            ? file + " already has version 2"
                            : file + ": the record at offset 0 is damaged, or this is not a log of " + store);
        }
        // The length may be what is damaged, so the next record can begin anywhere.
        for (int next = offset + 1; next < log.limit(); next++) {
            if (recordAt(log, next).isPresent()) {
                throw new IOException(file + ": the record at offset " + offset
                        + " is damaged, and an intact one follows it at offset " + next);
            }
        }
    }

    private void writeLog(List<ByteBuffer> records, DataOutputStream out) throws IOException {
        switch (store) {
            case "java-raft" -> writeRecord(ByteBuffer.allocate(Integer.BYTES).putInt(0, records.size()), out);
            case "etcd-raft" -> writeRecord(ByteBuffer.allocate(Long.BYTES).putLong(0, records.size()), out);
            default -> {
                // The Rust stores count no records, but require a first one.
                if (records.isEmpty()) {
                    writeRecord(ByteBuffer.allocate(0), out);
                }
            }
        }
        for (ByteBuffer content : records) {
            writeRecord(isJavaRaft ? JavaRaftRecord.toMessage(content) : content, out);
        }
    }

    private void writeRecord(ByteBuffer content, DataOutputStream out) throws IOException {
        ByteBuffer header =
                ByteBuffer.allocate(HEADER_BYTES).putInt(0, content.limit()).putInt(Integer.BYTES, checksum(content));
        out.write(header.array());
        out.writeInt(checksum(header));
        Channels.newChannel(out).write(content);
    }

    private int checksum(ByteBuffer bytes) {
        Checksum checksum = isJavaRaft ? new CRC32C() : new CRC32();
        checksum.update(bytes.duplicate());
        return (int) checksum.getValue();
    }

    private void copyAllButLog(Path source, Path target) throws IOException {
        for (Path path : walk(source)) {
            Path name = source.relativize(path);
            if (Files.isDirectory(path)) {
                Files.createDirectories(target.resolve(name), mode("rwx------"));
            } else if (isJavaRaft
                    && name.startsWith("snapshots")
                    && name.toString().endsWith(".snap.db")) {
                write(target.resolve(name), out -> writeJavaRaftSnapshot(path, out));
            } else if (!name.equals(Path.of("log")) && Files.size(path) > 0) {
                // An empty file is a lock, or a layout that a crash left unwritten. The store creates both again.
                write(target.resolve(name), out -> Files.copy(path, out));
            }
        }
    }

    /** In version 2, a snapshot of java-raft begins with the size of the file and the checksum of the data. */
    private static void writeJavaRaftSnapshot(Path snapshot, DataOutputStream out) throws IOException {
        Checksum checksum = new CRC32C();
        try (InputStream data = new CheckedInputStream(Files.newInputStream(snapshot), checksum)) {
            out.writeLong(Long.BYTES + Integer.BYTES + data.transferTo(OutputStream.nullOutputStream()));
        }
        out.writeInt((int) checksum.getValue());
        Files.copy(snapshot, out);
    }

    private static List<Path> walk(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory, FileVisitOption.FOLLOW_LINKS)) {
            return paths.toList();
        }
    }

    private static void write(Path file, Content content) throws IOException {
        FileChannel channel = FileChannel.open(file, Set.of(CREATE_NEW, WRITE), mode("rw-------"));
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(channel)))) {
            content.writeTo(out);
        }
    }

    private static void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            channel.force(true);
        }
    }

    private static FileAttribute<?> mode(String permissions) {
        return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
    }

    /**
     * The content of java-raft's records, which changed too. Version 1 has the term and the vote as longs, and then a
     * SnapshotMetadata and the entries as delimited protobuf messages. Version 2 has one Message of raft.proto.
     */
    private static final class JavaRaftRecord {
        // Protobuf tags: the field number, and the wire type in the low three bits.
        private static final int DELIMITED = 2;
        private static final int MESSAGE_TERM = 4 << 3;
        private static final int MESSAGE_LOG_TERM = 5 << 3;
        private static final int MESSAGE_INDEX = 6 << 3;
        private static final int MESSAGE_ENTRY = 7 << 3 | DELIMITED;
        private static final int MESSAGE_SNAPSHOT = 9 << 3 | DELIMITED;
        private static final int MESSAGE_VOTE = 13 << 3;
        private static final int SNAPSHOT_METADATA = 2 << 3 | DELIMITED;
        private static final int METADATA_INDEX = 2 << 3;
        private static final int METADATA_TERM = 3 << 3;

        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        static ByteBuffer toMessage(ByteBuffer content) {
            JavaRaftRecord message = new JavaRaftRecord();
            message.put(MESSAGE_TERM, content.getLong()).put(MESSAGE_VOTE, content.getLong());
            byte[] metadata = readDelimited(content);
            message.put(
                    MESSAGE_SNAPSHOT,
                    new JavaRaftRecord().put(SNAPSHOT_METADATA, metadata).bytes.toByteArray());
            // Version 1 kept no entries before its snapshot, so the log is compacted up to the snapshot's position.
            for (ByteBuffer fields = ByteBuffer.wrap(metadata); fields.hasRemaining(); ) {
                switch (fields.get()) {
                    case METADATA_INDEX -> message.put(MESSAGE_INDEX, readVarint(fields));
                    case METADATA_TERM -> message.put(MESSAGE_LOG_TERM, readVarint(fields));
                    default -> readDelimited(fields); // The only other field is the membership.
                }
            }
            while (content.hasRemaining()) {
                message.put(MESSAGE_ENTRY, readDelimited(content));
            }
            return ByteBuffer.wrap(message.bytes.toByteArray());
        }

        private JavaRaftRecord put(int tag, long value) {
            bytes.write(tag);
            long rest = value;
            for (; rest >>> 7 != 0; rest >>>= 7) {
                bytes.write((int) rest | 0x80);
            }
            bytes.write((int) rest);
            return this;
        }

        private JavaRaftRecord put(int tag, byte[] value) {
            put(tag, value.length);
            bytes.writeBytes(value);
            return this;
        }

        private static long readVarint(ByteBuffer in) {
            byte first = in.get();
            return first >= 0 ? first : (first & 0x7f) | readVarint(in) << 7;
        }

        private static byte[] readDelimited(ByteBuffer in) {
            byte[] value = new byte[Math.toIntExact(readVarint(in))];
            in.get(value);
            return value;
        }
    }
}
