package dev.rafthttp.system.stress;

import static dev.rafthttp.system.stress.Scenario.pick;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * Generates the messages of a scenario. The messages share one payload array, so the test itself needs little memory.
 */
final class Workload {
    /** Limits the entries per message, so that a decoded message fits in the heap of the test JVM. */
    private static final int MAX_ENTRIES = 500_000;

    /** An upper bound for the encoded size of a message, excluding its entries. */
    private static final int HEADER_BYTES = 256;

    /**
     * The field numbers of raft-rs's {@code Entry.context} and {@code Message.commit_term}, which etcd does not define.
     */
    private static final int CONTEXT_FIELD = 6;

    private static final int COMMIT_TERM_FIELD = 15;

    /**
     * The number and size of the entries in a message.
     *
     * @param contextBytes the size of raft-rs's extra field in each entry; 0 for etcd's format
     */
    record Shape(int entries, int dataBytes, int contextBytes) {
        /** Estimates the heap size of the decoded message, in bytes. */
        long footprint() {
            return (long) entries * (dataBytes + contextBytes + (contextBytes > 0 ? 400 : 100));
        }
    }

    private final RandomGenerator random;
    private final int limit;
    private final ByteString payload;

    /** @param limit the message size limit of the process under test */
    Workload(Scenario scenario, int limit) {
        this.random = new SplittableRandom(scenario.seed()).split();
        this.limit = limit;
        byte[] bytes = new byte[Math.max(limit, scenario.snapshotKib() << 10)];
        if (!scenario.compressibleData()) {
            random.nextBytes(bytes);
        }
        payload = UnsafeByteOperations.unsafeWrap(bytes);
    }

    Shape small() {
        return new Shape(1, 16 << 10, 0);
    }

    /** Returns the shape of a realistic message that is close to the size limit but is guaranteed to be accepted. */
    Shape withinLimit() {
        int max = limit - HEADER_BYTES;
        return pick(
                random,
                new Shape(1, max, 0),
                new Shape(1, 16, max - (4 << 10)),
                new Shape(max / 4 * 3 / (16 << 10), 16 << 10, 32));
    }

    Shape beyondLimit() {
        return pick(random, new Shape(1, limit, 0), new Shape(1, 0, limit), new Shape(3, limit / 2, 0));
    }

    /**
     * Returns the shape of a message with many tiny entries. The encoded message is within the size limit, but may
     * exceed it once the per-entry memory overhead is counted.
     */
    Shape tinyEntries() {
        int bytesPerEntry = pick(random, 32, 64, 128, 256, 512);
        return new Shape(Math.min(MAX_ENTRIES, limit / bytesPerEntry), pick(random, 0, 8), pick(random, 0, 0, 4));
    }

    /**
     * Returns the shape of a large message, which fills memory quickly. The message size ranges from about 1/64 of the
     * size limit up to the limit.
     */
    Shape large() {
        int bytes = (limit - (8 << 10)) / pick(random, 1, 1, 2, 3, 8, 64);
        int entries = pick(random, 1, 1, 4, Math.max(1, bytes / (8 << 10)));
        int context = pick(random, 0, 0, 32);
        return new Shape(entries, bytes / entries - (context > 0 ? 512 : 32), context);
    }

    /** Returns a random shape, ranging from one tiny entry to a message that exceeds the limit. */
    Shape any() {
        return switch (random.nextInt(5)) {
            case 0 -> beyondLimit();
            case 1, 2 -> tinyEntries();
            default -> new Shape(pick(random, 1, 10, 200), pick(random, 0, 100, 2_000), pick(random, 0, 16));
        };
    }

    /** Returns a random type for the bulk messages that peers send to the hub. */
    MessageType inboundType() {
        return pick(random, MessageType.MsgApp, MessageType.MsgApp, MessageType.MsgProp);
    }

    ByteString data(int bytes) {
        return payload.substring(0, bytes);
    }

    /** Returns a MsgApp whose sender, recipient and index are unset. */
    Message append(Shape shape) {
        Entry.Builder entry = Entry.newBuilder().setTerm(1).setData(data(shape.dataBytes()));
        Message.Builder message =
                Message.newBuilder().setType(MessageType.MsgApp).setLogTerm(1);
        if (shape.contextBytes() > 0) {
            entry.setUnknownFields(field(
                    CONTEXT_FIELD, UnknownFieldSet.Field.newBuilder().addLengthDelimited(data(shape.contextBytes()))));
            message.setUnknownFields(
                    field(COMMIT_TERM_FIELD, UnknownFieldSet.Field.newBuilder().addVarint(1)));
        }
        List<Entry> entries = Collections.nCopies(shape.entries(), entry.build());
        return message.addAllEntries(entries).build();
    }

    private static UnknownFieldSet field(int number, UnknownFieldSet.Field.Builder value) {
        return UnknownFieldSet.newBuilder().addField(number, value.build()).build();
    }
}
