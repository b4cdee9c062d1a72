package dev.rafthttp.microraft.store;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.io.SafeFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code OWNER} in a database's directory: one line that names the format, the member and the cluster. A
 * backup's line begins differently, so that no version opens it as a store.
 */
record Owner(boolean isBackup, ClusterId cluster, MemberId member) {
    static final String FILE = "OWNER";

    private static final int FORMAT = 1;
    private static final Pattern LINE = Pattern.compile("rafthttp (store|backup), format (\\d{1,9}), (.*?)\\R?");
    private static final Pattern IDS = Pattern.compile("member (\\p{XDigit}{1,16}) of cluster (\\p{XDigit}{1,16})");

    static Owner read(Path database) throws IOException {
        byte[] bytes = SafeFiles.read(database.resolve(FILE), 1 << 10).orElse(new byte[0]);
        Matcher line = LINE.matcher(new String(bytes, StandardCharsets.UTF_8));
        if (!line.matches()) {
            throw damaged();
        }
        if (Integer.parseInt(line.group(2)) != FORMAT) {
            throw new IOException(
                    "it has format version " + line.group(2) + ", but this build supports only version " + FORMAT);
        }
        Matcher ids = IDS.matcher(line.group(3));
        if (!ids.matches()) {
            throw damaged();
        }
        try {
            return new Owner(
                    line.group(1).equals("backup"), ClusterId.parse(ids.group(2)), MemberId.parse(ids.group(1)));
        } catch (IllegalArgumentException e) {
            throw new IOException(damaged().getMessage(), e);
        }
    }

    private static IOException damaged() {
        return new IOException("it is damaged: db/OWNER does not name a format and a member");
    }

    /** Writes the file, and syncs it and its directory. */
    void write(Path database) throws IOException {
        Path draft = database.resolve(FILE + ".new");
        try (FileChannel file = SafeFiles.openPrivate(draft, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            ByteBuffer line =
                    StandardCharsets.UTF_8.encode("rafthttp " + kind() + ", format " + FORMAT + ", " + this + "\n");
            while (line.hasRemaining()) {
                file.write(line);
            }
            file.force(true);
        }
        SafeFiles.rename(draft, database.resolve(FILE));
    }

    String kind() {
        return isBackup ? "backup" : "store";
    }

    @Override
    public String toString() {
        return "member " + member + " of cluster " + cluster;
    }
}
