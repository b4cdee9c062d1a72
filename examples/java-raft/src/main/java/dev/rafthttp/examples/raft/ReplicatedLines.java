package dev.rafthttp.examples.raft;

import com.google.protobuf.ByteString;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.zip.CRC32C;

/** The example's state machine: a list to which each command appends a line. Confined to the Raft thread. */
final class ReplicatedLines implements StateMachine<Integer> {
    private final List<ByteString> lines = new ArrayList<>();
    private final CRC32C checksum = new CRC32C();
    private final ObjLongConsumer<String> listener;

    /** @param listener receives a digest of the state and its log index after each change */
    ReplicatedLines(ObjLongConsumer<String> listener) {
        this.listener = listener;
    }

    /** Returns the number of the new line. */
    @Override
    public Integer apply(long index, ByteString command) {
        add(command);
        listener.accept(digest(), index);
        return lines.size();
    }

    @Override
    public void save(OutputStream snapshot) throws IOException {
        DataOutputStream out = new DataOutputStream(snapshot);
        out.writeInt(lines.size());
        for (ByteString line : lines) {
            out.writeInt(line.size());
            line.writeTo(out);
        }
    }

    @Override
    public void restore(long index, InputStream snapshot) throws IOException {
        lines.clear();
        checksum.reset();
        DataInputStream in = new DataInputStream(new BufferedInputStream(snapshot));
        for (int count = in.readInt(); count > 0; count--) {
            byte[] line = new byte[in.readInt()];
            in.readFully(line);
            add(ByteString.copyFrom(line));
        }
        listener.accept(digest(), index);
    }

    private void add(ByteString line) {
        lines.add(line);
        checksum.update(line.toByteArray());
        checksum.update('\n');
    }

    private String digest() {
        return "%d lines, checksum %08x".formatted(lines.size(), checksum.getValue());
    }
}
