package dev.rafthttp.internal.codec;

import static dev.rafthttp.internal.codec.MessageSizeTest.COUNT;
import static dev.rafthttp.internal.codec.MessageSizeTest.field;
import static dev.rafthttp.internal.codec.MessageSizeTest.repeated;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.ConfState;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.IOException;
import java.lang.ref.Reference;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the size estimates with the measured heap. */
class MessageSizeIT {
    /**
     * Returns inputs that expand greatly when decoded. No raftpb message defines a field number of 100 or higher, so
     * such fields are always unknown.
     */
    static Stream<Arguments> amplifiers() throws IOException {
        return Stream.of(
                Arguments.of("empty entries", repeated("3a00")),
                Arguments.of("entries of one byte of data", repeated("3a0322017a")),
                Arguments.of("entries with an unknown field", repeated("3a03a00601")),
                Arguments.of("entries of an unknown type", repeated("3a020863")),
                Arguments.of("repeated unknown varint", repeated("a00601")),
                Arguments.of("distinct unknown varints", distinctUnknownFields()),
                Arguments.of("unknown bytes", repeated("a206017a")),
                Arguments.of("unknown groups", repeated("a306a406")),
                Arguments.of("unknown type", repeated("0863")),
                Arguments.of("voters", conf(false)),
                Arguments.of("packed voters", conf(true)),
                Arguments.of("unknown numbers in a snapshot", field(9, distinctUnknownFields())),
                Arguments.of("unknown numbers in a snapshot's metadata", field(9, field(2, distinctUnknownFields()))),
                Arguments.of("unknown numbers in a ConfState", packed(distinctUnknownFields())),
                Arguments.of("responses", repeated("7200")),
                Arguments.of("nested responses", nested()));
    }

    private static ByteString distinctUnknownFields() throws IOException {
        ByteString.Output all = ByteString.newOutput();
        CodedOutputStream out = CodedOutputStream.newInstance(all);
        for (int i = 0; i < COUNT; i++) {
            out.writeUInt64(100 + i, 1);
        }
        out.flush();
        return all.toByteString();
    }

    private static ByteString conf(boolean isPacked) throws IOException {
        ByteString.Output state = ByteString.newOutput();
        CodedOutputStream out = CodedOutputStream.newInstance(state);
        if (isPacked) {
            out.writeByteArray(1, new byte[COUNT]);
        } else {
            for (int i = 0; i < COUNT; i++) {
                out.writeUInt64(1, 1);
            }
        }
        out.flush();
        // For the unpacked case, let protobuf serialize the message, which uses two bytes per voter.
        SnapshotMetadata metadata = SnapshotMetadata.newBuilder()
                .setConfState(ConfState.parseFrom(state.toByteString()))
                .build();
        ByteString whole = Message.newBuilder()
                .setSnapshot(Snapshot.newBuilder().setMetadata(metadata))
                .build()
                .toByteString();
        return isPacked ? packed(state.toByteString()) : whole;
    }

    /**
     * Returns a message with the given bytes in {@code snapshot.metadata.conf_state}. The message is assembled by hand,
     * because protobuf would not write the voters in packed form.
     */
    private static ByteString packed(ByteString state) throws IOException {
        return field(9, field(2, field(1, state)));
    }

    private static ByteString nested() throws IOException {
        ByteString.Output all = ByteString.newOutput();
        for (int i = 0; i < COUNT / 50; i++) {
            ByteString inner = ByteString.EMPTY;
            for (int depth = 0; depth < 50; depth++) {
                inner = field(14, inner);
            }
            inner.writeTo(all);
        }
        return all.toByteString();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("amplifiers")
    void shouldNotUnderestimateRetainedHeap(String description, ByteString encoded) throws IOException {
        long estimate = MessageSize.heapBytesToParse(Message.getDescriptor(), encoded, 0, Long.MAX_VALUE);

        long retained = retainedHeap(encoded);
        for (int attempt = 0; (retained > estimate || retained * 8 < estimate) && attempt < 9; attempt++) {
            // Measure again, because allocations by other test runner threads can distort the result.
            retained = retainedHeap(encoded);
        }
        assertThat(estimate).as(description).isBetween(retained, retained * 8);
        Message decoded = decode(encoded);
        assertThat(MessageSize.heapBytes(decoded)).as("heap of %s", description).isGreaterThanOrEqualTo(retained);
        assertThat((long) MessageSize.of(decoded))
                .as("weight of %s", description)
                .isGreaterThanOrEqualTo((retained - MessageSize.HEAP_ALLOWANCE) / 2);
        assertThat(MessageSize.heapBytesToParse(Message.getDescriptor(), decoded.toByteString(), 0, Long.MAX_VALUE))
                .as("receiver's estimate for %s", description)
                .isLessThanOrEqualTo(MessageSize.maxHeapBytes(MessageSize.of(decoded)));
    }

    /** Measures the heap retained by a decoded message. */
    private static long retainedHeap(ByteString encoded) throws IOException {
        long before = used();
        Message[] messages = new Message[8];
        for (int copy = 0; copy < messages.length; copy++) {
            messages[copy] = decode(ByteString.copyFrom(encoded.toByteArray()));
        }
        long retained = used() - before;
        Reference.reachabilityFence(messages);
        return retained / messages.length;
    }

    private static long used() {
        Runtime runtime = Runtime.getRuntime();
        System.gc();
        return runtime.totalMemory() - runtime.freeMemory();
    }

    private static Message decode(ByteString encoded) throws IOException {
        CodedInputStream in = encoded.newCodedInput();
        in.enableAliasing(true);
        return Message.parseFrom(in);
    }
}
